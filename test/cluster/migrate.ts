import { join } from "node:path";
import { afterAll, beforeAll, expect } from "vitest";
import { type Client, createClient } from "../../client/index.ts";
import { program, temporaryDir } from "../agent/support.ts";
import { newNetwork } from "../support/addresses.ts";
import { launchAgent, type Maker, wordsOf } from "../support/agent-process.ts";
import { eventually, outcome, succeed } from "../support/programs.ts";

// Replaces three real Consul servers with disco servers, and those with new Consul servers, while a Consul client agent
// and its users keep running.

interface Size {
	readonly newServers: number;
	/** The number of keys that exist before the migration. */
	readonly keyCount: number;
	readonly raftMultiplier: number;
}

const key = Buffer.alloc(32, 7).toString("base64");
/** Management tokens. The new servers use a different one until they receive the old servers' state. */
const tokens = { old: "7fd1b2a0-55c5-4b7e-9d3f-0a1b2c3d4e5f", new: "8fd1b2a0-55c5-4b7e-9d3f-0a1b2c3d4e5f" };

/** Starts the agents for the current `describe` block. Returns the two moves, which must run in this order. */
export function useMigration({ newServers, keyCount, raftMultiplier }: Size) {
	const network = newNetwork();
	const hosts = {
		old: [`${network}.1`, `${network}.2`, `${network}.3`],
		client: `${network}.4`,
		new: [`${network}.11`, `${network}.12`, `${network}.13`],
		/**
		 * These differ from the old servers' addresses, because the other agents keep sending gossip to stopped servers for
		 * half a minute.
		 */
		back: [`${network}.21`, `${network}.22`, `${network}.23`],
	};
	const settings = (token: string) =>
		`performance { raft_multiplier = ${raftMultiplier} } acl { enabled = true, default_policy = "deny", tokens { initial_management = "${token}", agent = "${token}", default = "${token}" } }`;

	const dir = temporaryDir();
	let user: Client;
	const written = new Set<string>();
	let writers: { readonly stop: () => Promise<void> } | undefined;

	function start(maker: Maker, name: string, host: string, args: readonly string[]): void {
		const files = [`-data-dir=${join(dir, name)}`, `-pid-file=${join(dir, `${name}.pid`)}`];
		const hcl = settings(maker === "consul" ? tokens.old : tokens.new);
		const line = [`-node=${name}`, `-encrypt=${key}`, ...files, "-log-level=warn", "-hcl", hcl, ...args];
		launchAgent(line, { words: wordsOf(maker), host, dir });
	}
	function startServers(group: "old" | "back"): void {
		const args = ["-server", "-bootstrap-expect=3", `-retry-join=${hosts[group][0]}`, "-retry-interval=500ms"];
		for (const [at, host] of hosts[group].entries()) start("consul", `${group}-${at}`, host, args);
	}
	const disco = (...args: readonly string[]) => {
		const own = [`-http-addr=${hosts.new[0]}:8500`, `-token=${tokens.new}`, `-from-token=${tokens.old}`];
		return [program, "migrate", ...own, ...args];
	};

	const stop = `kill $(cat "${dir}/$NODE.pid")`;
	async function newLeader(): Promise<string> {
		const fresh = createClient({ address: `${hosts.new[0]}:8500` });
		const leader = async () => (await fresh.status.leader()) || undefined;
		return eventually("a leader of the new servers", leader, 60_000).finally(() => fresh.close());
	}

	/** Writes keys of typical size, 64 per transaction. */
	async function fill(): Promise<void> {
		const numbers = Array.from({ length: keyCount / 64 }, (_, at) => at);
		const write = async () => {
			for (let at = numbers.pop(); at !== undefined; at = numbers.pop()) {
				const keys = Array.from({ length: 64 }, (_, each) => `service/app-${at}/setting-${each}`);
				await user.txn.kv(keys.map((key) => ({ verb: "set", key, value: `${key} `.repeat(4) })));
			}
		};
		await Promise.all(Array.from({ length: 8 }, write));
	}

	/** Runs the migration, and starts over if the leader changes before anything was modified. */
	async function runMigration(args: readonly string[], leader: () => Promise<string>): Promise<string> {
		const { exitCode, stdout, stderr } = await eventually("a move from the leader", async () => {
			const from = `-from=${(await leader()).split(":")[0]}:8500`;
			const ended = await outcome(process.execPath, [...args, from], { timeoutMs: 120_000 });
			return ended.stdout.startsWith("OLD_LEADER_NEEDED") ? undefined : ended;
		});
		if (exitCode !== 0) throw new Error(`exit status ${exitCode}\n${stdout}${stderr}`);
		console.log(/^Programs can write again.*$/m.exec(stdout)?.[0]);
		console.log(stderr);
		return stdout;
	}

	/** Starts programs that write continuously and record which writes were acknowledged. */
	function startWriters(group: string): void {
		let isOver = false;
		let pauseMs = 0;

		const write = async (writer: number) => {
			let writtenMs = performance.now();
			for (let number = 0; !isOver; number++) {
				const name = `written/${group}/${writer}/${number}`;
				const isWritten = await user.kv.put(name, "1", { timeoutMs: 15_000 }).then(
					() => true,
					() => false,
				);
				if (isWritten) {
					written.add(name);
					pauseMs = Math.max(pauseMs, performance.now() - writtenMs);
					writtenMs = performance.now();
				}
				await new Promise((done) => setTimeout(done, 5));
			}
		};

		const ended = Promise.all([0, 1, 2, 3].map(write));
		writers = {
			stop: async () => {
				isOver = true;
				await ended;
				console.log(`The writers waited for at most ${(pauseMs / 1000).toFixed(1)} s.`);
			},
		};
	}
	/** Stops the writers and returns the acknowledged writes that are missing. */
	async function lostWrites(): Promise<readonly string[]> {
		await writers?.stop();
		const kept = new Set((await user.kv.keys("written/")).value);
		return [...written].filter((name) => !kept.has(name));
	}

	beforeAll(async () => {
		startServers("old");
		start("consul", "app", hosts.client, [`-retry-join=${hosts.old[0]}`, "-retry-interval=500ms"]);

		for (const [at, host] of hosts.new.slice(0, newServers).entries()) {
			const among = [
				"-server",
				`-bootstrap-expect=${newServers}`,
				`-retry-join=${hosts.new[0]}`,
				"-retry-interval=500ms",
			];
			start("disco", `new-${at}`, host, among);
		}

		user = createClient({ address: `${hosts.client}:8500`, token: tokens.old });
		await eventually("the client agent's node", async () => (await user.catalog.nodes()).value.length === 4, 60_000);
		await newLeader();

		const fresh = createClient({ address: `${hosts.new[0]}:8500`, token: tokens.new });
		await eventually("the management token of the new servers", () => fresh.agent.self()).finally(() => fresh.close());
	});
	afterAll(async () => {
		await writers?.stop();
		user?.close();
	});

	async function moveToDisco(): Promise<void> {
		await user.agent.registerService({ Name: "web", Port: 80 });
		const session = await user.session.create({ Name: "holder", TTL: "300s", LockDelay: "0s" });
		expect(await user.kv.put("lock", "held", { acquire: session })).toBe(true);

		const leader = ((await user.status.leader()) ?? "").split(":")[0] ?? "";
		await fill();
		startWriters("in");

		const follower = hosts.old.find((host) => host !== leader) ?? "";
		const refused = await outcome(process.execPath, disco(`-from=${follower}:8500`));
		expect(refused.stdout).toMatch(/^OLD_LEADER_NEEDED: /m);
		expect(refused.exitCode).toBe(1);
		expect(await succeed(process.execPath, disco(`-from=${leader}:8500`))).toMatch(
			/The migration can begin[\s\S]*2\. Stop Consul/,
		);

		const waiting = user.kv.get("later", { index: (await user.kv.get("lock")).index, waitMs: 60_000 });
		const args = disco("-run", `-stop=${stop}`, `-file=${join(dir, "moved.snap")}`);
		const said = await runMigration(args, async () => (await user.status.leader()) ?? "");
		expect(said).toMatch(/^Done: the datacenter uses the new servers/m);

		await eventually("a write", () => user.kv.put("later", "2"));
		await waiting;
		expect(await lostWrites()).toEqual([]);
		expect((await user.kv.get("lock")).value?.Session).toBe(session);

		await user.session.renew(session);
		expect((await user.health.service("web")).value).toHaveLength(1);
	}

	async function moveBack(): Promise<void> {
		const token = await user.session.create({ Name: "later", LockDelay: "0s" });
		expect(await user.kv.put("lock-2", "held", { acquire: token })).toBe(true);
		startServers("back");

		const back = createClient({ address: `${hosts.back[0]}:8500` });
		await eventually("a leader of Consul's new servers", async () => (await back.status.leader()) !== "");
		back.close();
		startWriters("out");

		const own = [`-http-addr=${hosts.back[0]}:8500`, `-token=${tokens.old}`, "-run", `-stop=${stop}`];
		const said = await runMigration([program, "migrate", ...own, `-file=${join(dir, "back.snap")}`], newLeader);
		expect(said).toMatch(/^Done: the datacenter uses the new servers/m);

		await eventually("a write", () => user.kv.put("later", "3"));
		expect((await user.kv.get("lock-2")).value?.Session).toBe(token);
		expect(await lostWrites()).toEqual([]);
		expect((await user.health.service("web")).value).toHaveLength(1);
	}

	return { moveToDisco, moveBack };
}
