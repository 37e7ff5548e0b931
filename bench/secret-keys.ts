/**
 * Measures the CPU time that the server of a secure cluster needs to read an ordinary key and a secret one, in
 * alternating rounds. With another build, such as that of the last release, it also measures that build's ordinary key.
 *
 *   npm run bench -- secret-keys [OTHER_BUILD/disco.js]
 */
import { mkdtempSync, readFileSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Client, createClient } from "../client/index.ts";
import { newHost } from "../test/support/addresses.ts";
import { type AgentProcess, launchAgent, program } from "../test/support/agent-process.ts";
import { eventually } from "../test/support/programs.ts";
import { figure } from "./report/cells.ts";
import { report } from "./report/table.ts";

const rounds = 7;
const readsPerRound = 2_000;
const readers = 8;
const keysPerPrefix = 20;

/** Each read returns the keys below `prefix`. `consistent` bypasses the cache of responses. */
const reads: Readonly<Record<string, (client: Client, prefix: string) => Promise<unknown>>> = {
	"one key": (client, prefix) => client.kv.get(`${prefix}/0`),
	"one key, uncached": (client, prefix) => client.kv.get(`${prefix}/0`, { consistency: "consistent" }),
	"20 keys, uncached": (client, prefix) => client.kv.list(`${prefix}/`, { consistency: "consistent" }),
	"one key in a transaction": (client, prefix) => client.txn.get([`${prefix}/0`]),
};

const dir = mkdtempSync(join(tmpdir(), "disco-bench-"));
const servers: { readonly agent: AgentProcess; client?: Client }[] = [];

async function startServer(build: string) {
	const [host, home] = [newHost(), join(dir, String(servers.length))];
	const args = [`-bind=${host}`, `-client=${host}`, `-data-dir=${join(home, "data")}`, "-log-level=warn"];
	const env = { HOME: home, XDG_CONFIG_HOME: "" };
	const server: (typeof servers)[number] = {
		agent: launchAgent(args, { command: ["cluster", "init"], words: [process.execPath, build], env }),
	};
	servers.push(server);

	const profile = join(home, ".config", "disco", "profile.json");
	const { token } = await eventually("the token", () => JSON.parse(readFileSync(profile, "utf8")));
	const client = createClient({ address: `${host}:8500`, token });
	server.client = client;
	await eventually("a leader", () => client.kv.put("ready", ""));
	return { client, pid: server.agent.child.pid };
}

type Server = Awaited<ReturnType<typeof startServer>>;

async function fill({ client }: Server, prefix: string, mark: { readonly secret?: true }): Promise<void> {
	for (let at = 0; at < keysPerPrefix; at++) await client.kv.put(`${prefix}/${at}`, "p".repeat(32), mark);
}

/** Returns the server's reads per second of CPU time, which is that of its main thread (proc(5)). */
async function measure({ client, pid }: Server, read: (client: Client) => Promise<unknown>): Promise<number> {
	const readCpuSeconds = () => Number(readFileSync(`/proc/${pid}/schedstat`, "latin1").split(" ")[0]) / 1e9;
	const before = readCpuSeconds();
	const runReader = async () => {
		for (let count = 0; count < readsPerRound / readers; count++) await read(client);
	};
	await Promise.all(Array.from({ length: readers }, runReader));
	return readsPerRound / (readCpuSeconds() - before);
}

try {
	const current = await startServer(program);
	await fill(current, "plain", {});
	await fill(current, "secret", { secret: true });
	const sides = [
		{ title: "ordinary", server: current, prefix: "plain" },
		{ title: "secret", server: current, prefix: "secret" },
	];

	const [otherBuild] = process.argv.slice(2);
	if (otherBuild !== undefined) {
		const server = await startServer(otherBuild);
		await fill(server, "plain", {});
		sides.unshift({ title: "ordinary, other build", server, prefix: "plain" });
	}

	const rows: string[][] = [];
	for (const [label, read] of Object.entries(reads)) {
		const samples = sides.map((): number[] => []);
		for (let round = -2; round < rounds; round++)
			for (const [at, { server, prefix }] of sides.entries()) {
				const rate = await measure(server, (client) => read(client, prefix));
				// The first two rounds only warm up the compiler.
				if (round >= 0) samples[at]?.push(rate);
			}
		rows.push([label, ...samples.map((each) => figure("/CPU s", each))]);
	}
	report({ name: "Secret keys", head: ["", ...sides.map(({ title }) => title)], rows });
} finally {
	for (const { client } of servers) client?.close();
	await Promise.all(servers.map(({ agent }) => agent.stop("SIGKILL")));
	rmSync(dir, { recursive: true });
}
