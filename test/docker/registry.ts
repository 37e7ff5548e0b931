import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { hashSync } from "bcryptjs";
import { type Background, background, succeed, whileRunning } from "../support/programs.ts";

/** The port is free, because each engine has its own network namespace. Docker needs no TLS on loopback. */
const address = "127.0.0.1:5000";
const user = "publisher";
const password = "secret";

/** Prepares Debian's docker-registry with a password. All engines reach the same images at the same address. */
export function createRegistry() {
	const dir = mkdtempSync(join(tmpdir(), "disco-registry-"));
	const path = (name: string) => join(dir, name);
	writeFileSync(path("users"), `${user}:${hashSync(password, 4)}\n`);

	const configuration = {
		version: "0.1",
		log: { level: "error", accesslog: { disabled: true } },
		storage: { filesystem: { rootdirectory: dir } },
		auth: { htpasswd: { realm: "test", path: path("users") } },
		http: { addr: address },
	};

	writeFileSync(path("config.yml"), JSON.stringify(configuration));
	const request = ["-sS", "-u", `${user}:${password}`];
	const servers: Background[] = [];

	return {
		address,
		login: ["login", "-u", user, "-p", password, address],
		/** Returns the directory in which the registry stores a tag. */
		folderOf: (repository: string, tag: string) =>
			path(`docker/registry/v2/repositories/${repository}/_manifests/tags/${tag}`),
		async tagsOf(repository: string): Promise<string[]> {
			const response = await succeed("curl", [...request, `http://${address}/v2/${repository}/tags/list`]);
			return ((JSON.parse(response) as { tags?: string[] }).tags ?? []).sort();
		},
		/**
		 * Starts a server in an engine's network. `inside` is the engine's command prefix, which is empty for the test's
		 * own engine.
		 */
		async serve(inside: readonly string[] = []): Promise<void> {
			const server = background("env", [...inside, "docker-registry", "serve", path("config.yml")]);
			servers.push(server);
			await whileRunning([server], "the registry answers", () =>
				succeed("env", [...inside, "curl", "-f", ...request, `http://${address}/v2/`]),
			);
		},
		async remove(): Promise<void> {
			await Promise.all(servers.map((server) => server.stop()));
			rmSync(dir, { recursive: true, force: true });
		},
	};
}
