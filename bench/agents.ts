import { type ChildProcess, spawn } from "node:child_process";
import { existsSync, mkdtempSync, openSync, rmSync } from "node:fs";
import { request } from "node:http";
import { tmpdir } from "node:os";
import { join } from "node:path";

// Node 20 reads these certificates at each start, which takes about 50 ms. The measured programs use no TLS.
delete process.env["NODE_EXTRA_CA_CERTS"];

/**
 * A program under test: a server with a data directory, listening on its own loopback address with the default ports.
 */
export interface Agent {
	readonly name: "disco" | "consul";
	readonly host: string;
	readonly process: ChildProcess;
	close(): Promise<void>;
}

/** The directory in which `scripts/test-tools.sh` installs the programs that disco is compared with. */
export const toolsDir = join(
	process.env["DISCO_TOOLS"] ?? join(process.env["HOME"] ?? "/root", ".cache/disco-tools"),
	"bin",
);

/**
 * Starts a new agent and waits until it is the leader and appears in the catalog. Fails after 30 s with the path of its
 * log. If a management token is given, the agent denies everything by default.
 */
export async function startAgent(
	name: Agent["name"],
	host: string,
	{ managementToken = "", configFile = "" } = {},
): Promise<Agent> {
	const dir = mkdtempSync(join(tmpdir(), `bench-${name}-`));
	const options = [
		"agent",
		"-server",
		"-data-dir",
		join(dir, "data"),
		"-bind",
		host,
		"-client",
		host,
		"-log-level",
		"error",
		...(configFile === "" ? [] : ["-config-file", configFile]),
		...(managementToken === "" ? [] : ["-hcl", aclSettings(managementToken)]),
	];
	const consul = existsSync(join(toolsDir, "consul")) ? join(toolsDir, "consul") : "consul";
	const [program, args] =
		name === "disco"
			? [process.execPath, ["dist/disco.js", ...options, "-bootstrap", "-ui"]]
			: [
					consul,
					[
						...options,
						"-bootstrap-expect=1",
						"-node",
						"bench",
						"-hcl",
						"disable_update_check = true performance { raft_multiplier = 1 } limits { http_max_conns_per_client = 10000 }",
					],
				];
	const log = openSync(join(dir, "log"), "w");
	const child = spawn(program, args, { stdio: ["ignore", log, log] });
	const ended = new Promise<void>((resolve) => child.once("close", () => resolve()));

	child.once("error", () => undefined);
	const close = async () => {
		const killer = setTimeout(() => child.kill("SIGKILL"), 10_000);
		child.kill("SIGINT");
		if (child.exitCode === null && child.signalCode === null && child.pid !== undefined) await ended;
		clearTimeout(killer);
		rmSync(dir, { recursive: true, force: true });
	};

	const deadlineMs = performance.now() + 30_000;
	while (performance.now() < deadlineMs) {
		const response = await exchange(host, "GET", `/v1/health/service/consul?passing&token=${managementToken}`).catch(
			() => undefined,
		);
		if (response?.status === 200 && response.text.length > 10) return { name, host, process: child, close };
		await new Promise((resolve) => setTimeout(resolve, 100));
	}

	child.kill("SIGKILL");
	throw new Error(`${name} on ${host} was not ready within 30 s; its log is ${join(dir, "log")}`);
}

function aclSettings(token: string): string {
	const tokens = `tokens = { initial_management = "${token}", agent = "${token}" }`;
	return `acl = { enabled = true, default_policy = "deny", ${tokens} }`;
}

/** Sends one HTTP request on a new connection. */
export function exchange(
	host: string,
	method: string,
	path: string,
	body?: string | Buffer,
	options: { readonly timeoutMs?: number } = {},
): Promise<{ readonly status: number; readonly text: string; readonly index: number }> {
	return new Promise((resolve, reject) => {
		const outgoing = request(
			{ host, port: 8500, method, path, agent: false, timeout: options.timeoutMs ?? 10_000 },
			(response) => {
				const chunks: Buffer[] = [];
				response.on("data", (chunk: Buffer) => chunks.push(chunk));
				response.on("error", reject);
				response.on("end", () =>
					resolve({
						status: response.statusCode ?? 0,
						text: Buffer.concat(chunks).toString(),
						index: Number(response.headers["x-consul-index"] ?? 0),
					}),
				);
			},
		);

		outgoing.on("timeout", () => outgoing.destroy(new Error(`${method} ${path}: no answer in time`)));
		outgoing.on("error", reject);
		outgoing.end(body);
	});
}
