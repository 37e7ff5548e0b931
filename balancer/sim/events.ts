import { type Container, type Containers, type Labels, type Site, sites } from "./containers.ts";
import type { Edge } from "./edge.ts";
import type { World } from "./world.ts";

export interface Scene {
	readonly world: World;
	readonly containers: Containers;
	readonly edge: Edge;
}

type Event = (scene: Scene, site: Site) => void | Promise<void>;

/** How long Docker takes to reuse a stopped container's address. */
const reuseMs = 200;

const plain: Labels = { isProtected: false, compresses: false };
const labelsOf = ({ containers }: Scene, site: Site) =>
	containers.history.findLast((each) => each.site === site) ?? plain;

function anyOf({ world, containers }: Scene, site: Site): Container | undefined {
	return world.pick(containers.of(site));
}

function changed({ world }: Scene, { isProtected, compresses }: Labels): Labels {
	return world.chance(0.5) ? { isProtected: !isProtected, compresses } : { isProtected, compresses: !compresses };
}

/** Replaces all of a site's containers with new ones of the same names, as Compose does. */
async function recreate(scene: Scene, site: Site, labels: Labels): Promise<void> {
	const { world, containers } = scene;
	const previous = containers.of(site);

	for (const container of previous) containers.stop(container);
	await world.sleep(reuseMs, 3_000);
	for (const { name } of previous) containers.start(site, labels, name);
}

export function renewCertificate({ world, edge }: Scene, { url }: Site): void {
	const { hostname } = new URL(url);
	world.trace?.(`EVENT renew ${hostname}`);

	edge.stored.certificates.set(hostname, {
		source: "acme",
		pem: `${hostname} ${world.nowMs}\n-----END`,
		notAfterMs: 0,
	});
	edge.balancer?.clock.after(0, () => edge.balancer?.inputChanged());
}

/** Events that occur in normal operation. */
export const changes: readonly Event[] = [
	(scene, site) => scene.containers.start(site, labelsOf(scene, site)),
	(scene, site) => scene.containers.start(site, changed(scene, labelsOf(scene, site))),
	(scene, site) => recreate(scene, site, labelsOf(scene, site)),
	(scene, site) => recreate(scene, site, changed(scene, labelsOf(scene, site))),
	(scene, site) => recreate(scene, site, { ...labelsOf(scene, site), hasApi: true }),
	renewCertificate,

	async function renewDuringReload(scene, site) {
		scene.containers.start(site, changed(scene, labelsOf(scene, site)));
		await scene.world.sleep(0, 200);
		for (const each of sites) renewCertificate(scene, each);
	},

	function startDuringReload(scene, site) {
		const { world, containers } = scene;
		const other = sites.find((each) => containers.of(each).length === 0) ?? site;
		const start = () => containers.start(other, labelsOf(scene, other));

		world.host.onReload = () => void world.sleep(0, 200).then(start);
		containers.start(site, changed(scene, labelsOf(scene, site)));
	},

	async function giveAddressToAnother(scene, site) {
		const container = anyOf(scene, site);
		if (container !== undefined) scene.containers.stop(container);

		await scene.world.sleep(reuseMs, 1_000);
		const other = scene.world.pick(sites);
		scene.containers.start(other, labelsOf(scene, other));
	},

	async function rollingUpdate(scene, site) {
		const previous = anyOf(scene, site);
		scene.containers.start(site, labelsOf(scene, site));

		await scene.world.sleep(0, 1_000);
		if (previous !== undefined) scene.containers.stop(previous);
	},
];

export const failures: readonly Event[] = [
	({ edge }) => edge.crashBalancer(),

	function hang({ world, edge }) {
		const forMs = world.between(200, 5_000);
		world.trace?.(`EVENT the balancer hangs for ${forMs} ms`);
		edge.balancer?.hang(forMs);
		world.disturb(forMs);
	},

	function refuseFiles({ world }) {
		const forMs = world.between(200, 3_000);
		world.trace?.(`EVENT HAProxy refuses files for ${forMs} ms`);
		world.refusesUntilMs = world.nowMs + forMs;
		world.disturb(forMs);
	},

	function crashDuringReload(scene, site) {
		const { world, edge, containers } = scene;
		world.host.onReload = () => void world.sleep(0, world.pick([10, 300])).then(() => edge.crashBalancer());
		containers.start(site, changed(scene, labelsOf(scene, site)));
	},
];
