import { protects, type Site, sites, urlsOf } from "./containers.ts";
import type { Scene } from "./events.ts";
import type { Worker } from "./model/worker.ts";
import { activeServers } from "./routing.ts";

/**
 * Describes how HAProxy differs from what the containers ask for (invariant 4), or a problem that the balancer still
 * reports.
 */
export function difference(scene: Scene): string | undefined {
	const { world, edge } = scene;
	const listening = world.host.workers.filter(({ isListening }) => isListening);
	const [worker] = listening;
	if (worker === undefined || listening.length > 1) return `${listening.length} workers listen`;

	const { proxy, reconciler } = edge.balancer ?? {};
	if (!edge.isAttached || proxy === undefined || reconciler?.desired === undefined) return "no balancer runs";
	const reported = proxy.outage?.Text ?? proxy.difference(reconciler.desired) ?? proxy.driver?.status().error;
	if (reported !== undefined) return `the balancer reports: ${reported}`;

	for (const site of sites) {
		const found = routeDifference(scene, worker, site) ?? certificateDifference(scene, worker, site);
		if (found !== undefined) return found;
	}
	return undefined;
}

function routeDifference({ containers }: Scene, worker: Worker, site: Site): string | undefined {
	const running = containers.of(site);
	const addresses = (list: readonly { readonly address: string }[]) => `[${list.map(({ address }) => address).sort()}]`;

	for (const url of urlsOf(site)) {
		const backend = worker.lookUp(url) ?? "";
		const has = addresses(activeServers(worker, backend));
		const wanted = addresses(running.map(({ target }) => ({ address: target })));
		if (has !== wanted) return `${url} leads to ${has} instead of ${wanted}`;

		const isProtected = running.some((container) => protects(container, url));
		if (running.length > 0 && worker.protectedBackends.has(backend) !== isProtected)
			return `${url} has the protection of previous labels`;
	}
	return undefined;
}

function certificateDifference({ containers, edge }: Scene, worker: Worker, site: Site): string | undefined {
	if (!site.url.startsWith("https:") || containers.of(site).length === 0) return undefined;
	const host = site.url.slice("https://".length, -1);

	const refusal = edge.balancer?.proxy.driver?.certificateRejection(host);
	if (refusal !== undefined) return `the balancer reports for ${host}: ${refusal}`;

	const isCurrent = worker.certificates.served.get(host) === edge.stored.certificates.get(host)?.pem;
	return isCurrent ? undefined : `${host} lacks its newest certificate`;
}
