import { existsSync, readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { onTestFinished, vi } from "vitest";
import { createClient } from "../../client/index.ts";
import { freePort } from "../agent/support.ts";
import { newHost } from "../support/addresses.ts";
import { discoWords, startDevAgent } from "../support/dev-agents.ts";
import { startDockerApi } from "../support/docker-api.ts";
import { createGate } from "../support/gate.ts";
import { type Background, background, succeed } from "../support/programs.ts";
import { scratchDir } from "../support/scratch.ts";
import { programPath } from "../support/tools.ts";
import { prepareExampleSite } from "../template/example-site.ts";

/** One of the README's lines. Its changes have numbers, and do not pass through another line. */
export interface Line {
	readonly name: string;
	readonly tool: Background;
	readonly statusAddress: string;
	change(number: number): Promise<unknown>;
	/** Returns whether the registration, the proxy or the program shows that change. */
	shows(number: number): Promise<boolean>;
}

export type Machine = Awaited<ReturnType<typeof startMachine>>;

/**
 * Starts the registrator, disco-template with each proxy, and disco-env with a program and with a command, until the
 * end of the test. They reach the agent and the simulated Docker through gates, and their files are on a small disk.
 */
export async function startMachine() {
	const host = newHost();
	const agent = await startDevAgent(discoWords, host);
	onTestFinished(() => agent.stop());

	const scratch = scratchDir();
	const disk = scratch.path("disk");
	await succeed("mount", ["--mkdir", "-t", "tmpfs", "-o", "size=4m", "tmpfs", disk]);
	onTestFinished(async () => void (await succeed("umount", ["--lazy", disk])));

	const docker = await startDockerApi(scratch.path("docker.sock"));
	onTestFinished(() => docker.close());
	const gates = { agent: createGate(agent.address), docker: createGate(docker.address) };
	for (const gate of Object.values(gates)) {
		await gate.up();
		onTestFinished(() => gate.down());
	}

	/** The users' commands run this script first. */
	const prelude = scratch.path("prelude");
	writeFileSync(prelude, "");
	const read = (path: string) => (existsSync(path) ? readFileSync(path, "utf8").trim() : "");
	const newStatusAddress = async () => `${host}:${await freePort(host)}`;

	async function start(program: string, words: readonly string[]) {
		const statusAddress = await newStatusAddress();
		const env = { CONSUL_HTTP_ADDR: gates.agent.address, DOCKER_HOST: gates.docker.address };
		const tool = background(process.execPath, [resolve(`dist/${program}.js`), "-http", statusAddress, ...words], {
			env,
		});
		onTestFinished(() => tool.stop());
		return { tool, statusAddress };
	}

	async function startRegistrator(): Promise<Line> {
		return {
			name: "registrator",
			...(await start("disco-registrator", ["-ip", host, `consul://${gates.agent.address}`])),
			async change(number) {
				docker.start(`job-${number}`, 30_000 + number, { environment: { SERVICE_NAME: "job" } });
				docker.remove(`job-${number - 1}`);
			},
			async shows(number) {
				const { value } = await agent.client.catalog.service("job");
				return value.map(({ ServicePort }) => ServicePort).join() === String(30_000 + number);
			},
		};
	}

	async function startEnv(name: string, words: readonly string[]): Promise<Line> {
		const change = (number: number) => agent.client.kv.put(`${name}/NUMBER`, String(number));
		await change(0);
		return {
			name: `disco-env with a ${name}`,
			...(await start("disco-env", ["-prefix", name, ...words])),
			change,
			shows: async (number) => read(scratch.path(name)) === String(number),
		};
	}

	async function startProxy(proxy: string) {
		vi.stubEnv("TMPDIR", disk);
		const site = prepareExampleSite({ ...agent, address: gates.agent.address }, programPath(proxy));
		vi.unstubAllEnvs();
		site.edit("bin/reload", (script) => script.replace("\n", `\n. ${prelude}\n`));

		const statusAddress = await newStatusAddress();
		const service = `behind-${proxy}`;
		let previous: { deregister(): Promise<unknown> } | undefined;
		const line: Line = {
			name: `disco-template with ${proxy}`,
			tool: site.start(["-template", `${site.template}:${site.file}`, "-exec", "reload", "-http", statusAddress]),
			statusAddress,
			// HAProxy needs a reload only for a new service.
			async change(number) {
				await site.addInstance(`new-${number}`, { service: `${service}-${number}` });
				const next = await site.addInstance(`i${number}`, { service });
				await previous?.deregister();
				previous = next;
			},
			async shows(number) {
				const services = [service, service, service, `${service}-${number}`];
				const responses = await Promise.all(services.map((name) => site.ask(name)));
				return responses.join() === `i${number},i${number},i${number},new-${number}`;
			},
		};
		return { line, processes: site.processes };
	}

	const proxies = [await startProxy("haproxy"), await startProxy("nginx")];
	const apply = `exec=. ${prelude}; echo $NUMBER >${scratch.path("command")}`;
	const lines = [
		await startRegistrator(),
		...proxies.map(({ line }) => line),
		await startEnv("program", ["sh", "-c", `echo $NUMBER >${scratch.path("program")}; exec sleep 3600`]),
		await startEnv("command", ["-file", join(disk, "app.env"), "-on-change", apply]),
	];
	// A stopped tool would not end.
	onTestFinished(() => void lines.map(({ tool }) => tool.child.kill("SIGCONT")));

	const client = createClient({ address: gates.agent.address });
	onTestFinished(() => client.close());

	return { lines, gates, disk, prelude, client, proxyProcesses: () => proxies.flatMap(({ processes }) => processes()) };
}
