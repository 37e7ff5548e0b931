import { expect, it } from "vitest";
import { silentLogger } from "../../lib/log/index.ts";
import {
	followIncarnations,
	type IncarnationChoice,
	incarnationTags,
	readIncarnation,
	withoutOtherIncarnations,
} from "../enrollment/identity/index.ts";
import { Serf, serfSettings, swimPresets } from "../gossip/index.ts";
import { Simulation } from "./index.ts";

const port = 8301;
const faults = { delayMsMin: 1, delayMsMax: 30, lossRate: 0.02, duplicateRate: 0.02 };
const restored = 1_700_000_000_000;
const seeds = process.env["DISCO_EXPLORE"] === undefined ? [1] : Array.from({ length: 50 }, (_, at) => at + 1);
const agents = { s1: 0, s2: 0, new: restored, c1: undefined, c2: undefined } as const;
type Name = keyof typeof agents;
const clients = ["c1", "c2"] as const;
const hostOf = (name: Name) => `10.0.0.${Object.keys(agents).indexOf(name) + 1}`;

/** Starts a gossip pool with two original servers, their client agents, and a server restored from a backup. */
async function startPool(seed: number) {
	const simulation = new Simulation({ seed, faults, diskDelayMsMax: 0 });
	/** The identity files, which survive crashes. */
	const stored = new Map<Name, IncarnationChoice>();
	/** For each agent, the cluster incarnations whose servers it would have sent writes to, in order. */
	const used = new Map<Name, number[]>();
	const reports = new Set<Name>();

	async function boot(name: Name, ...others: readonly Name[]): Promise<void> {
		const { clock, random, network } = simulation.boot(hostOf(name));
		const isServer = agents[name] !== undefined;
		const start = stored.get(name) ?? { incarnation: agents[name] ?? 0 };
		const tagsOf = ({ incarnation }: IncarnationChoice) =>
			new Map(Object.entries({ role: isServer ? "consul" : "node", dc: "dc1", ...incarnationTags(incarnation) }));
		const members = () =>
			serf
				.members()
				.map((member) => ({ ...member, tags: Object.fromEntries(member.tags) }))
				.sort((a, b) => Number(b.name === name) - Number(a.name === name));

		const follower = followIncarnations(start, {
			isServer,
			members,
			persist: async (next) => {
				stored.set(name, next);
				serf.setTags(tagsOf(next));
			},
			clock,
			logger: { ...silentLogger, error: () => void reports.add(name) },
		});

		const framing = {
			random,
			label: "",
			keyring: undefined,
			verifyIncoming: true,
			verifyOutgoing: true,
			compress: false,
		};
		const serf: Serf = new Serf({
			swim: {
				name,
				bind: { host: hostOf(name), port },
				settings: swimPresets.lan,
				framing,
				clock,
				random,
				network,
				logger: silentLogger,
			},
			settings: serfSettings,
			protocol: 5,
			tags: tagsOf(start),
			matches: () => false,
			onEvent: () => follower.changed(),
		});

		await serf.start();
		function write(): void {
			const history = used.get(name) ?? [];
			for (const { status, tags } of withoutOtherIncarnations(members()))
				if (status === "alive" && tags["role"] === "consul" && history.at(-1) !== readIncarnation(tags))
					history.push(readIncarnation(tags));
			used.set(name, history);
			clock.after(500, write);
		}

		write();
		// An agent that is down or partitioned does not reply.
		for (const other of others) serf.join([{ host: hostOf(other), port }], { ignoreOld: true }).catch(() => undefined);
	}

	for (const name of ["s1", "s2", ...clients] as const) await boot(name, "s1");
	await simulation.run(5_000);
	const crash = (...names: readonly Name[]) => names.map((name) => simulation.crash(hostOf(name)));
	return { run: (ms: number) => simulation.run(ms), boot, crash, used, reports };
}

it.each(seeds)(
	"client agents move to the restored cluster, and never back when the old servers return (seed %i)",
	async (seed) => {
		const { run, boot, crash, used, reports } = await startPool(seed);
		crash("s1", "s2");
		await boot("new", ...clients);
		await run(40_000);
		await boot("s1", ...clients);
		await boot("s2", ...clients);
		await run(10_000);
		crash("c1", "new");
		await boot("c1", "s1");
		await run(40_000);

		expect(Object.fromEntries(used)).toEqual({
			s1: [0],
			s2: [0],
			new: [restored],
			c1: [0, restored],
			c2: [0, restored],
		});
		expect([...reports].sort()).toEqual(["c1", "c2", "new", "s1", "s2"]);
	},
);

it.each(seeds)(
	"client agents never use a copy that ran next to their cluster, also after that has failed (seed %i)",
	async (seed) => {
		const { run, boot, crash, used, reports } = await startPool(seed);
		await boot("new", ...clients);
		await run(130_000);
		expect([...reports].sort()).toEqual(["c1", "c2", "new", "s1", "s2"]);
		crash("s1", "s2", "c1");
		await boot("c1", "new");
		await run(40_000);
		expect(Object.fromEntries(used)).toEqual({ s1: [0], s2: [0], new: [restored], c1: [0], c2: [0] });
	},
);
