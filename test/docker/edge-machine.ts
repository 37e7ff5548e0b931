import { mkdtempSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { findPageCommand } from "../documents/pages.ts";
import { eventually, outcome, succeed } from "../support/programs.ts";

/** A Docker host that runs disco-edge. */
export type EdgeMachine = ReturnType<typeof edgeMachine>;

/** To use an engine other than the test's, pass its command prefix as `inside` and its socket as `socket`. */
export function edgeMachine(
	inside: readonly string[] = [],
	socket = (process.env["DOCKER_HOST"] ?? "unix:///var/run/docker.sock").replace(/^unix:\/\//, ""),
) {
	const command = (...words: readonly string[]) => {
		const [program = "", ...args] = [...inside, ...words];
		return [program, args] as const;
	};

	const docker = (...words: readonly string[]) => succeed(...command("docker", ...words));
	/** Sends an HTTPS request to a host. Without `ca`, the certificate is not verified. */
	const get = (host: string, ca?: string) =>
		succeed(
			...command(
				"curl",
				"-sS",
				"--max-time",
				"20",
				"--resolve",
				`${host}:443:127.0.0.1`,
				...(ca === undefined ? ["-k"] : ["--cacert", ca]),
				`https://${host}/`,
			),
		);
	const disco = (...words: readonly string[]) => docker("exec", "disco", "disco", ...words);
	const socketOptions = ["-v", `${socket}:/var/run/docker.sock`];

	return {
		socketOptions,
		command,
		docker,
		disco,
		get,
		/** Runs the command in docs/topics/install.md. `options` replace its socket and its ACME address. */
		start(words: readonly string[] = [], options = socketOptions) {
			const line = findPageCommand("docs/topics/install.md", "docker run").replace(
				/ -v \S+docker.sock| -e DISCO_ACME_EMAIL=\S+/g,
				"",
			);
			const [, ...run] = line.split(" ");
			return docker(...run.toSpliced(-1, 0, ...options), ...words);
		},
		/** Starts the demo's service, and returns the name that appears in its responses. */
		run: async (name: string, ...options: readonly string[]) =>
			(await docker("run", "-d", "--name", name, ...options, "disco-demo-api")).slice(0, 12),
		answers(host: string, instance: string, ca?: string) {
			const isAnswered = async () => {
				const response = await get(host, ca);
				if (!response.includes(instance)) throw new Error(`the answer is: ${response}`);
				return true;
			};
			return eventually(`${instance} answers at ${host}`, isAnswered, 90_000);
		},
		/** Returns a file with the certificate of the CA for local names. */
		async authority() {
			const file = join(mkdtempSync(join(tmpdir(), "disco-edge-")), "ca.pem");
			writeFileSync(file, await disco("kv", "get", "disco/routes/state/ca.pem"));
			return file;
		},
		async logs() {
			const { stdout, stderr } = await outcome(...command("docker", "logs", "disco"));
			return stdout + stderr;
		},
		async remove(...containers: readonly string[]) {
			await outcome(...command("docker", "rm", "-f", "disco", ...containers));
			await outcome(...command("docker", "volume", "rm", "disco"));
		},
	};
}
