import { renameSync } from "node:fs";
import { join } from "node:path";
import { eventually, outcome } from "../../support/programs.ts";
import type { ThreeMachines } from "../edge-cluster.ts";
import type { Replica } from "./model.ts";
import { image, type System } from "./system.ts";

/**
 * Does something to a replica or its machine. `machine` is chosen at random. Afterwards, each site has a running
 * replica.
 */
export type Event = (system: System, replica: Replica, machine: number) => Promise<void>;

const replicasMax = 3;

const interruption =
	(how: "stop" | "kill" | "pause"): Event =>
	async (system, replica) => {
		await system.down(replica, how);
		await system.settled();
		await system.up(replica, how === "pause" ? "unpause" : "start");
	};

/**
 * Runs a protected container without a route. Docker gives it the lowest free address, usually the one just released.
 */
async function withStranger(system: System, { site, machine }: Replica, work: () => Promise<void>): Promise<void> {
	const stranger = { name: "stranger", site: "none", machine, isProtected: true };
	const { docker, command } = system.edgeOf(stranger).machine;
	await system.runContainer(stranger, `--env=INSTANCE=${JSON.stringify(stranger)}`);

	const address = await docker("inspect", "-f", "{{.NetworkSettings.Networks.bridge.IPAddress}}", stranger.name);
	const curl = command("curl", "-sf", "-m", "2", `http://${address.trim()}:5000/`);
	await eventually("the stranger listens", async () => (await outcome(...curl)).exitCode === 0);
	const visit = () => system.oracle.glance({ site, entrance: machine, client: "insider" });
	await Promise.all(Array.from({ length: 2 * replicasMax }, visit));

	await work();
	await docker("rm", "-f", stranger.name);
}

async function loseAddress(system: System, replica: Replica): Promise<void> {
	await system.down(replica, "kill");
	await withStranger(system, replica, () => system.up(replica));
}

/** Adds a site whose rules need an HAProxy reload. */
function addProtectedSite(system: System, machine: number): Promise<Replica> {
	const site = `new${Number.parseInt(system.event, 10)}`;
	return system.addSite({ site, machine, isProtected: true });
}

export const containerEvents: Readonly<Record<string, Event>> = {
	stop: interruption("stop"),
	kill: interruption("kill"),
	pause: interruption("pause"),
	"lost address": loseAddress,

	async scale(system, replica, machine) {
		const all = system.model.of(replica.site);
		if (all.length < replicasMax) await system.run({ ...replica, name: undefined, machine });
		else for (const other of all.filter((each) => each !== replica)) await system.remove(other);
	},

	async recreate(system, replica) {
		await system.remove(replica);
		await system.run(replica);
	},

	async "label of one replica"(system, replica) {
		await system.run({ ...replica, name: undefined, isProtected: !replica.isProtected });
		await system.settled();
		await system.remove(replica);
	},

	async "slow start"(system, { site }) {
		const all = system.model.of(site);
		await Promise.all(all.map((replica) => system.remove(replica)));
		await Promise.all(all.map((replica) => system.run(replica, "--env=START_MS=2000")));
	},

	async "changed network"(system, replica) {
		const { docker } = system.edgeOf(replica).machine;
		const networks = await docker("inspect", "-f", "{{json .NetworkSettings.Networks}}", replica.name);
		const [from, to] = "second" in JSON.parse(networks) ? ["second", "bridge"] : ["bridge", "second"];

		await docker("network", "connect", to, replica.name);
		await system.hit("disconnect", replica, () => docker("network", "disconnect", from, replica.name));
		await withStranger(system, replica, () => system.settled());
	},

	async "shared network"(system, replica) {
		const { docker } = system.edgeOf(replica).machine;
		await system.runContainer({ ...replica, name: "vpn" }, "--env=START_MS=1000000");
		const tenant = await system.run({ ...replica, name: undefined }, "--network=container:vpn");
		await system.settled();

		system.forget(tenant);
		await system.hit("disconnect", tenant, () => docker("kill", "vpn"));
		await withStranger(system, tenant, async () => void (await docker("rm", "-f", "vpn", tenant.name)));
	},
};

export const edgeEvents = {
	async "killed balancer"(system, replica) {
		const edge = system.edgeOf(replica);
		await edge.restarting(() => edge.signal("balancer", "SIGKILL"));
	},

	async "killed agent"(system, replica) {
		const edge = system.edgeOf(replica);
		await edge.signal("agent", "SIGKILL");
		await system.converges("the agent is back", async () => Boolean(await edge.machine.disco("catalog", "services")));
	},

	async "killed HAProxy"(system, { machine }) {
		const edge = system.edgeOf({ machine });
		const kill = () => system.hit("kill", { machine }, () => edge.signal("HAProxy", "SIGKILL"));
		await system.hit("outage", { machine }, () => edge.restarting(kill));
	},

	async "lost address while the balancer hangs"(system, replica) {
		const edge = system.edgeOf(replica);
		await edge.signal("balancer", "SIGSTOP");
		await loseAddress(system, replica);
		await edge.signal("balancer", "SIGCONT");
	},

	async "lost address after a reload"(system, replica, entrance) {
		const visit = { site: replica.site, entrance, client: "insider" } as const;
		const browsers = Array.from({ length: replicasMax }, () => system.oracle.browser(visit, "idle"));
		const browse = () => Promise.all(browsers.map((browser) => system.oracle.visit(visit, browser)));
		await browse();

		const added = await addProtectedSite(system, replica.machine);
		await system.settled();
		await system.down(replica, "kill");
		await withStranger(system, replica, async () => {
			await system.up(replica);
			await system.settled();
			await browse();
		});

		for (const browser of browsers) browser.close();
		await system.remove(added);
	},

	"lost address on a full disk": (system, replica) =>
		system.edgeOf(replica).withFullDisk(() => loseAddress(system, replica)),

	async "refused reload"(system, { machine }) {
		const edge = system.edgeOf({ machine });
		// Without HTTPS routes, the balancer writes this file only before it starts HAProxy.
		const needed = join(edge.volume, "balancer/run/certificates.txt");

		renameSync(needed, `${needed}.away`);
		const added = await addProtectedSite(system, machine);
		await system.converges("the status reports it", async () =>
			/rejected its new configuration/.test(`${await edge.problems()}`),
		);
		renameSync(`${needed}.away`, needed);

		await system.settled();
		await system.remove(added);
	},

	async "lost address after Docker restarts"(system, replica) {
		const edge = system.edgeOf(replica);
		await edge.restartDocker();

		// Without a restart policy, disco-edge keeps serving with the dead socket.
		await loseAddress(system, replica);
		await system.converges("the status reports it", async () =>
			/docker restart disco/.test(`${await edge.problems()}`),
		);

		const restart = () => edge.restarting(() => edge.machine.docker("restart", "disco"));
		await system.hit("Docker restart", { machine: replica.machine }, restart);
	},

	async "Docker restarts with a restart policy"(system, replica) {
		const edge = system.edgeOf(replica);
		const restart = async () => {
			await edge.restartDocker();
			await loseAddress(system, replica);
		};

		await edge.machine.docker("update", "--restart=unless-stopped", "disco");
		await system.hit("Docker restart", { machine: replica.machine }, () => edge.restarting(restart));
		await edge.machine.docker("update", "--restart=no", "disco");
	},

	handover: (system, replica) => system.edgeOf(replica).handOver(image),
} satisfies Record<string, Event>;

/** Cuts a machine's power. Its containers come back in reverse order, so that they swap addresses. */
export function powerCut(cluster: ThreeMachines): Event {
	return async (system, _replica, machine) => {
		const edge = system.edgeOf({ machine });
		const lost = system.model.replicas.filter((replica) => replica.machine === machine);

		system.model.lostMachine = machine;
		await system.hit("power cut", { machine }, () => cluster.setCable(machine, "down"));
		await edge.machine.docker("kill", "disco");
		await Promise.all(lost.map((replica) => system.down(replica, "kill")));
		await system.settled();

		await cluster.setCable(machine, "up");
		for (const replica of lost.toReversed()) await system.up(replica);
		await edge.restarting(() => edge.machine.docker("start", "disco"));
		system.model.lostMachine = undefined;
	};
}
