import { once } from "node:events";
import { chmodSync, chownSync, mkdirSync, mkdtempSync, readlinkSync, rmSync, writeFileSync } from "node:fs";
import { createServer, request } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { text } from "node:stream/consumers";
import { type Background, background, eventually, outcome, succeed, whileRunning } from "../support/programs.ts";
import { programPath } from "../support/tools.ts";

export const rootToken = "root-of-the-tests";

/**
 * These variables disable update checks, cloud metadata queries, and the desktop keyring that Vault's plugins look for.
 */
const quiet = { CHECKPOINT_DISABLE: "1", AWS_EC2_METADATA_DISABLED: "true", DBUS_SESSION_BUS_ADDRESS: "disabled:" };

/**
 * Creates a directory, and a network namespace with only loopback so that Vault and Nomad can reach nothing else. Needs
 * root.
 */
export async function privateNetwork() {
	const dir = mkdtempSync(join(tmpdir(), "disco-secrets-"));
	const holder = background("unshare", ["--net", "sleep", "1800"]);
	const namespace = `/proc/${holder.child.pid}/ns/net`;
	await eventually("the namespace", () => readlinkSync(namespace) !== readlinkSync("/proc/self/ns/net"));

	const enter = `--net=${namespace}`;
	await succeed("nsenter", [enter, "ip", "link", "set", "lo", "up"]);
	const running: Background[] = [holder];
	const env = { ...quiet, HOME: dir };

	return {
		dir,
		run: (words: readonly string[], more: Record<string, string> = {}) =>
			outcome("nsenter", [enter, ...words], { env: { ...env, ...more } }),
		start(words: readonly string[], more: Record<string, string> = {}): Background {
			const started = background("nsenter", [enter, ...words], { env: { ...env, ...more } });
			running.push(started);
			return started;
		},
		async close() {
			await Promise.all(running.map((one) => one.stop("SIGKILL")));
			rmSync(dir, { recursive: true, force: true });
		},
	};
}

export type PrivateNetwork = Awaited<ReturnType<typeof privateNetwork>>;

/**
 * Starts an in-memory Vault with a KV version 2 engine at `secret/`. Programs outside the network reach it at
 * `address`, through a proxy that records the requests and can reject some.
 */
export async function startVault(network: PrivateNetwork, moreConfig = "") {
	const socketPath = join(network.dir, "vault.sock");
	const config = join(network.dir, "vault.hcl");
	writeFileSync(config, `listener "unix" { address = "${socketPath}" }\n${moreConfig}`);

	const args = ["server", "-dev", "-dev-no-store-token", `-dev-root-token-id=${rootToken}`, `-config=${config}`];
	const server = network.start([programPath("vault"), ...args]);

	/** Sends a request with the root token, and fails if Vault rejects it. A request with a body is a write. */
	const call = async (path: string, body?: object, headers: Record<string, string> = {}) => {
		const outgoing = request({
			socketPath,
			path: `/v1/${path}`,
			method: body ? "PUT" : "GET",
			headers: { "x-vault-token": rootToken, ...headers },
		});
		const [incoming] = await once(outgoing.end(JSON.stringify(body)), "response");
		const response = await text(incoming);
		if (incoming.statusCode >= 300) throw new Error(`${path}: ${incoming.statusCode} ${response}`);
		return JSON.parse(response || "{}");
	};

	await whileRunning([server], "Vault", () => server.output().includes("Root Token") && call("secret/config"), 90_000);
	const traffic = { requests: [] as string[], refuses: (_path: string): boolean => false };

	const proxy = createServer((incoming, response) => {
		const { url: path = "", method, headers } = incoming;
		traffic.requests.push(path);
		if (traffic.refuses(path)) response.writeHead(503).end('{"errors":["Vault is sealed"]}');
		else {
			const outgoing = request({ socketPath, path, method, headers }, (reply) =>
				reply.pipe(response.writeHead(reply.statusCode ?? 502, reply.headers)),
			);
			incoming.pipe(outgoing.on("error", () => response.destroy()));
		}
	});

	await once(proxy.listen(0, "127.0.0.1"), "listening");
	proxy.unref();
	return {
		address: `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`,
		socketPath,
		call,
		traffic,
		pid: server.child.pid,
	};
}

export type TestVault = Awaited<ReturnType<typeof startVault>>;

/**
 * Starts a Nomad server as `nobody`, without a client, so that it uses no fingerprints and drivers. Returns a function
 * that writes to it.
 */
export async function startNomad(network: PrivateNetwork) {
	const data = join(network.dir, "nomad");
	const config = join(network.dir, "nomad.hcl");
	chmodSync(network.dir, 0o755);
	mkdirSync(data);
	chownSync(data, 65_534, 65_534);
	writeFileSync(
		config,
		`data_dir = "${data}"
		bind_addr = "127.0.0.1"
		disable_update_check = true
		advertise { http = "127.0.0.1", rpc = "127.0.0.1", serf = "127.0.0.1" }
		consul { auto_advertise = false, server_auto_join = false, client_auto_join = false }
		server { enabled = true, bootstrap_expect = 1 }`,
	);

	// That user may have no access to the tools directory, so root opens the program.
	const script = `exec setpriv --reuid=65534 --regid=65534 --clear-groups /proc/self/fd/9 agent -config "$1" 9<"$0"`;
	const server = network.start(["sh", "-c", script, programPath("nomad"), config], { TMPDIR: data });

	return (path: string, body: object) => {
		const words = ["curl", "-fsX", "PUT", "-d", JSON.stringify(body), `127.0.0.1:4646/v1/${path}`];
		// A new server rejects writes until it has created its keys.
		return whileRunning(
			[server],
			`Nomad accepts ${path}`,
			async () => (await network.run(words)).exitCode === 0,
			90_000,
		);
	};
}
