import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { freePort } from "../agent/support.ts";
import { newHost } from "./addresses.ts";
import { type Background, background, eventually } from "./programs.ts";

/** A member of a real etcd cluster. */
export interface EtcdMember {
	readonly host: string;
	readonly port: number;
	/** The member's data directory. */
	readonly dir: string;
	/** Starts the member again after `kill`, with the same data. */
	start(): Promise<void>;
	kill(): Promise<void>;
	/** Pauses the process, as if the machine were suspended. */
	freeze(): void;
	thaw(): void;
	output(): string;
}

export interface EtcdCluster {
	readonly members: readonly EtcdMember[];
	/** `etcd://HOST:PORT,...` with all members. */
	readonly url: string;
	/**
	 * Calls etcd's JSON gateway, for example `post("kv/compaction", { revision: 7 })`. Fails if the status is not 200.
	 */
	post(method: string, body: object, token?: string): Promise<Readonly<Record<string, unknown>>>;
	/** Stops all members and deletes their data. */
	stop(): Promise<void>;
}

export interface EtcdOptions {
	/** Number of members (default: 1). */
	readonly members?: number;
	/** The address that the members listen on (default: a new one). */
	readonly host?: string;
	/** Additional flags for each member, such as `--quota-backend-bytes=...`. */
	readonly flags?: readonly string[];
	/** The program (default: `etcd`). */
	readonly program?: string;
}

/** Starts a real etcd cluster on the loopback interface. Resolves when it accepts writes. */
export async function startEtcd({
	members: count = 1,
	host = newHost(),
	flags = [],
	program = "etcd",
}: EtcdOptions = {}): Promise<EtcdCluster> {
	const dir = mkdtempSync(join(tmpdir(), "disco-etcd-"));
	const secure = flags.some((flag) => flag.startsWith("--cert-file"));
	const ports = await Promise.all(
		Array.from({ length: count }, async () => ({ client: await freePort(host), peer: await freePort(host) })),
	);
	const peers = ports.map(({ peer }, at) => `m${at}=http://${host}:${peer}`).join(",");

	const members = ports.map(({ client, peer }, at): EtcdMember => {
		let running: Background | undefined;
		const url = `${secure ? "https" : "http"}://${host}:${client}`;
		const data = join(dir, `m${at}`);

		return {
			host,
			port: client,
			dir: data,
			async start() {
				running = background(program, [
					...["--name", `m${at}`, "--data-dir", data, "--initial-cluster", peers, "--logger=zap"],
					...["--listen-client-urls", url, "--advertise-client-urls", url],
					...[
						"--listen-peer-urls",
						`http://${host}:${peer}`,
						"--initial-advertise-peer-urls",
						`http://${host}:${peer}`,
					],
					...flags,
				]);
			},
			kill: async () => running?.stop("SIGKILL"),
			freeze: () => void running?.child.kill("SIGSTOP"),
			thaw: () => void running?.child.kill("SIGCONT"),
			output: () => running?.output() ?? "",
		};
	});

	const cluster: EtcdCluster = {
		members,
		url: `etcd://${members.map(({ port }) => `${host}:${port}`).join(",")}`,
		async post(method, body, token) {
			const response = await fetch(`http://${host}:${members[0]?.port}/v3/${method}`, {
				method: "POST",
				body: JSON.stringify(body),
				headers: token === undefined ? {} : { authorization: token },
			});
			const text = await response.text();
			if (!response.ok) throw new Error(`etcd ${method}: ${text}`);
			return JSON.parse(text);
		},
		async stop() {
			for (const member of members) member.thaw();
			await Promise.all(members.map((member) => member.kill()));
			rmSync(dir, { recursive: true, force: true });
		},
	};

	await Promise.all(members.map((member) => member.start()));
	try {
		// The gateway client does not have the tests' TLS files, so use a secure member's log to tell whether it is ready.
		await eventually("etcd accepts writes", async () =>
			secure
				? members.every((member) => member.output().includes("serving client traffic securely"))
				: cluster.post("kv/put", { key: "AA==" }),
		);
	} catch (error) {
		await cluster.stop();
		throw new Error(members.map((member) => member.output()).join("\n"), { cause: error });
	}

	return cluster;
}
