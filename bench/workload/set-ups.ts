import { type ChildProcess, execFile, spawn } from "node:child_process";
import { randomBytes, randomUUID } from "node:crypto";
import { mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { promisify } from "node:util";
import { type Agent, exchange, startAgent } from "../agents.ts";
import { until } from "../cluster-processes.ts";

/** The running agents of one program, with ACLs set to deny by default. */
export interface SetUp {
	/** The address of the agent that receives the measured requests. */
	readonly host: string;
	readonly serverHost: string;
	readonly managementToken: string;
	readonly processes: readonly ChildProcess[];
	close(): Promise<void>;
}

/** Starts one durable server. */
export async function startServer(name: Agent["name"]): Promise<SetUp> {
	const host = name === "disco" ? "127.31.4.1" : "127.31.4.2";
	const managementToken = randomUUID();
	const { process: server, close } = await startAgent(name, host, { managementToken });
	return { host, serverHost: host, managementToken, processes: [server], close };
}

/** Starts one durable server and a client agent, with mutual TLS between them and encrypted gossip. */
export async function startSecureCluster(name: Agent["name"]): Promise<SetUp> {
	const first = name === "disco" ? 11 : 21;
	const [serverHost, host] = [`127.31.4.${first}`, `127.31.4.${first + 1}`];
	const dir = mkdtempSync(join(tmpdir(), `bench-secure-${name}-`));
	const [program = "", ...before] = name === "disco" ? [process.execPath, resolve("dist/disco.js")] : ["consul"];

	// The profile that `cluster init` writes must not replace the user's own.
	const options = { cwd: dir, env: { ...process.env, HOME: dir, XDG_CONFIG_HOME: "" } };
	const processes: ChildProcess[] = [];
	const machines: Machines = {
		dir,
		serverHost,
		run: async (...words) => (await promisify(execFile)(program, [...before, ...words], options)).stdout,
		start(node, ...words) {
			const address = node === "server" ? serverHost : host;
			const own = [`-node=${node}`, `-data-dir=${join(dir, node)}`, `-bind=${address}`, `-client=${address}`];
			const log = openSync(join(dir, `${node}.log`), "w");
			const args = [...before, ...words, ...own, "-log-level=error"];
			processes.push(spawn(program, args, { ...options, stdio: ["ignore", log, log] }));
		},
	};

	try {
		const managementToken = await (name === "disco" ? startDisco : startConsul)(machines);
		await until(`the client agent of ${name} is in the catalog; its log is in ${dir}`, async () => {
			const { status, text } = await exchange(host, "GET", `/v1/catalog/node/client?token=${managementToken}`);
			return status === 200 && text.includes(host);
		});
		const close = async () => {
			await Promise.all(processes.map(kill));
			rmSync(dir, { recursive: true, force: true });
		};
		return { host, serverHost, managementToken, processes, close };
	} catch (error) {
		await Promise.all(processes.map(kill));
		throw error;
	}
}

interface Machines {
	readonly dir: string;
	readonly serverHost: string;
	/** Runs a command of the program, and returns its output. */
	run(...words: readonly string[]): Promise<string>;
	start(node: "server" | "client", ...words: readonly string[]): void;
}

/** Starts the disco cluster and returns its management token. */
async function startDisco(machines: Machines): Promise<string> {
	const { dir } = machines;
	machines.start("server", "cluster", "init");
	let token = "";
	await until(`disco cluster init writes the profile; its log is in ${dir}`, async () => {
		({ token } = JSON.parse(readFileSync(join(dir, ".config/disco/profile.json"), "utf8")) as { token: string });
		return true;
	});
	const line = await machines.run("cluster", "token", "create", "client");
	machines.start("client", "cluster", "join", /disco-join-[\w-]+/.exec(line)?.[0] ?? line);
	return token;
}

/** Starts Consul with the same security settings as `disco cluster init`, and returns the management token. */
async function startConsul(machines: Machines): Promise<string> {
	const token = randomUUID();
	const encrypt = randomBytes(32).toString("base64");
	await machines.run("tls", "ca", "create");

	for (const node of ["server", "client"] as const) {
		await machines.run("tls", "cert", "create", `-${node}`);
		const files = {
			ca_file: "consul-agent-ca.pem",
			cert_file: `dc1-${node}-consul-0.pem`,
			key_file: `dc1-${node}-consul-0-key.pem`,
		};
		const role = node === "server" ? { server: true, bootstrap_expect: 1 } : { retry_join: [machines.serverHost] };
		const settings = {
			...role,
			encrypt,
			retry_interval: "1s",
			disable_update_check: true,
			performance: { raft_multiplier: 1 },
			tls: { internal_rpc: { ...files, verify_incoming: true, verify_outgoing: true, verify_server_hostname: true } },
			acl: { enabled: true, default_policy: "deny", tokens: { initial_management: token, agent: token } },
		};
		writeFileSync(join(machines.dir, `${node}.json`), JSON.stringify(settings));
		machines.start(node, "agent", `-config-file=${node}.json`);
	}

	return token;
}

async function kill(child: ChildProcess): Promise<void> {
	if (child.exitCode !== null || child.signalCode !== null) return;
	const ended = new Promise((done) => child.once("close", done));
	child.kill("SIGKILL");
	await ended;
}
