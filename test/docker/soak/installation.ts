import { chmodSync, copyFileSync, mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { type Client, createClient } from "../../../client/index.ts";
import { type DockerApi, startDockerApi } from "../../support/docker-api.ts";
import { type Pebble, startPebble } from "../../support/pebble.ts";
import { eventually, outcome, succeed } from "../../support/programs.ts";
import { fillTimeline } from "./timeline.ts";

export const containers = ["edge", "template", "env"] as const;
export type Container = (typeof containers)[number];

export const settingsPrefix = "service/api/prod";

/**
 * disco-edge, and the disco-template and disco-env of the README's three lines. Each has a container, so that its
 * processes and files can be counted. disco-edge follows a simulated Docker, because a real one would take hours.
 */
export interface Installation {
	/** Contains a directory for each container, which is mounted at /soak. */
	readonly dir: string;
	readonly docker: DockerApi;
	readonly pebble: Pebble;
	readonly client: Client;
}

/** Starts everything. `defer` gets the functions that stop it, which must be called in reverse order. */
export async function install(defer: (stop: () => Promise<void> | void) => void): Promise<Installation> {
	const dir = mkdtempSync(join(tmpdir(), "disco-soak-"));
	defer(() => rmSync(dir, { recursive: true }));
	chmodSync(dir, 0o755);
	copyFileSync("test/soak/probe.cjs", join(dir, "probe.cjs"));

	const docker = await startDockerApi(join(dir, "docker.sock"));
	defer(() => docker.close());
	const pebble = await startPebble({ host: "127.0.0.1", dir, httpPort: 80 });
	defer(() => pebble.stop());

	async function run(container: Container, ...words: readonly string[]): Promise<void> {
		const [name, own] = [`soak-${container}`, join(dir, container)];
		mkdirSync(own);
		chmodSync(own, 0o777);
		const mounts = [`--volume=${dir}:${dir}:ro`, `--volume=${own}:/soak`];
		const preloads = `${pebble.env["NODE_OPTIONS"]} --require ${dir}/probe.cjs`;
		const probe = [`--env=NODE_OPTIONS=${preloads}`, "--env=SOAK_PROBE_DIR=/soak"];

		defer(async () => void (await succeed("docker", ["rm", "--force", "--volumes", name])));
		await succeed("docker", ["run", "-d", `--name=${name}`, "--network=host", ...mounts, ...probe, ...words]);
	}

	await run(
		"edge",
		`--volume=${dir}/docker.sock:/var/run/docker.sock`,
		"--env=DISCO_ACME_EMAIL=me@example.com",
		`--env=DISCO_ACME_DIRECTORY=${pebble.directory}`,
		`--env=DISCO_ACME_CA_FILE=${pebble.caFile}`,
		"disco-edge",
	);
	const readProfile = () => succeed("docker", ["exec", "soak-edge", "cat", "/data/agent/config/disco/profile.json"]);
	const { token } = JSON.parse(await eventually("the management token", readProfile, 90_000)) as { token: string };
	const client = createClient({ address: "127.0.0.1:8500", token });
	defer(() => client.close());
	await eventually("the agent stores a key", () => client.kv.put(`${settingsPrefix}/SETTING`, "0"));

	await fillTimeline(token);

	const options = ["--init", "--no-healthcheck", "--workdir=/data", `--env=CONSUL_HTTP_TOKEN=${token}`];
	const shell = [...options, "--entrypoint=sh", "disco-edge", "-ec"];
	const template = "disco-template -template haproxy.ctmpl:haproxy.cfg -exec reload";
	const application = "sh -c 'echo $SETTING >/soak/setting; exec sleep 1d'";
	await run("template", ...shell, `cp -r /opt/examples/haproxy/* .; PATH=$PATH:$PWD exec ${template}`);
	await run("env", ...shell, `exec disco-env -prefix ${settingsPrefix} ${application}`);

	return { dir, docker, pebble, client };
}

export async function printLogs(): Promise<void> {
	for (const container of containers) {
		const { stdout, stderr } = await outcome("docker", ["logs", "--tail=40", `soak-${container}`]);
		console.error(`${container}:\n${stdout}${stderr}`);
	}
}
