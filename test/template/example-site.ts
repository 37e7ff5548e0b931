import {
	chmodSync,
	chownSync,
	cpSync,
	existsSync,
	mkdirSync,
	mkdtempSync,
	readFileSync,
	realpathSync,
	rmSync,
	symlinkSync,
	writeFileSync,
} from "node:fs";
import { get, type IncomingMessage } from "node:http";
import { tmpdir } from "node:os";
import { basename, delimiter, join, resolve } from "node:path";
import { onTestFinished } from "vitest";
import { signalProcess } from "../../lib/process/group.ts";
import { newHost } from "../support/addresses.ts";
import { startApplication } from "../support/application.mjs";
import { findProcesses } from "../support/balancer.ts";
import type { DevAgent } from "../support/dev-agents.ts";
import { type Background, background, eventually, outcome, whileRunning } from "../support/programs.ts";
import { programPath } from "../support/tools.ts";

const program = resolve("dist/disco-template.js");
export const readmeWords = ["-template", "haproxy.ctmpl:haproxy.cfg", "-exec", "reload"];

/** Runs a command as `nobody`, who may still read the tools in root's home directory. */
export const asOrdinaryUser =
	"setpriv --reuid=65534 --regid=65534 --clear-groups --inh-caps=+dac_read_search --ambient-caps=+dac_read_search";

/**
 * Prepares a copy of examples/haproxy or examples/nginx for the README's second line, until the end of the test. The
 * directory's path is too long for a socket. `proxyProgram` is the program that `reload` starts.
 */
export function prepareExampleSite(
	agent: DevAgent,
	proxyProgram = programPath("haproxy"),
	{ isOrdinaryUser = false } = {},
) {
	const proxy = basename(proxyProgram).startsWith("nginx") ? "nginx" : "haproxy";
	const [template, file] = [`${proxy}.ctmpl`, proxy === "nginx" ? "nginx.conf" : "haproxy.cfg"];
	const root = realpathSync(mkdtempSync(join(tmpdir(), "disco-example-")));
	const dir = join(root, `my site ${"x".repeat(110)}`);
	const path = (name: string) => join(dir, name);
	const read = (name: string) => (existsSync(path(name)) ? readFileSync(path(name), "utf8") : "");
	const host = newHost();

	cpSync(`examples/${proxy}`, dir, { recursive: true });
	mkdirSync(path("bin"));
	symlinkSync(proxyProgram, path(`bin/${proxy}`));
	writeFileSync(path("bin/reload"), `#!/bin/sh\n${isOrdinaryUser ? asOrdinaryUser : ""} ./reload && echo >>reloads\n`);
	chmodSync(path("bin/reload"), 0o755);
	if (isOrdinaryUser) {
		chmodSync(root, 0o755);
		chownSync(dir, 65_534, 65_534);
	}

	const env = {
		PATH: [path("bin"), process.env["PATH"]].join(delimiter),
		HAPROXY_BIND: `${host}:8080`,
		NGINX_LISTEN: `${host}:8080`,
		CONSUL_HTTP_ADDR: agent.address,
	};
	const tools: Background[] = [];
	const applications: { kill(): void }[] = [];
	const processes = () => findProcesses(proxy, dir);

	onTestFinished(async () => {
		await Promise.all(tools.map((tool) => tool.stop()));
		// A master that is killed after its worker can have started another one.
		for (let round = 0; round < 2; round++) for (const pid of processes()) signalProcess(pid, "SIGKILL");
		for (const application of applications) application.kill();
		await agent.client.catalog.deregister({ Node: host });
		rmSync(root, { recursive: true, force: true });
	});

	/** Returns the instance that responds for a service, or the status if none does. */
	async function ask(service = "api"): Promise<string | number | undefined> {
		const response = await new Promise<IncomingMessage>((done, fail) => {
			get({ host, port: 8080, agent: false, headers: { host: `${service}.localhost` } }, done).on("error", fail);
		});
		return response.resume().headers["x-instance"]?.toString() ?? response.statusCode;
	}

	return {
		proxy,
		template,
		file,
		host,
		path,
		read,
		ask,
		processes,
		reloads: () => read("reloads").length,
		output: () => tools.map((tool) => tool.output()).join(""),
		edit: (name: string, change: (text: string) => string) => writeFileSync(path(name), change(read(name))),
		run: (...words: string[]) => outcome(process.execPath, [program, ...words], { cwd: dir, env }),

		start(words: readonly string[] = readmeWords): Background {
			tools.push(background(process.execPath, [program, ...words], { cwd: dir, env }));
			return tools.at(-1) as Background;
		},

		/** Starts and registers an instance. `register` changes its registration. */
		async addInstance(ID: string, { service = "api", ...fields }: Record<string, unknown> & { service?: string } = {}) {
			const address = typeof fields["listen"] === "string" ? fields["listen"] : host;
			const application = await startApplication({
				host: address,
				instance: ID,
				service,
				finishesRequests: true,
				deliveries: path("deliveries"),
			});
			applications.push(application);

			const { listen: _, ...registered } = fields;
			const register = (changed: object = {}) =>
				agent.client.catalog.register({
					Node: host,
					Address: host,
					Service: { ID, Service: service, Port: application.port, ...registered, ...changed },
				});
			await register();
			return {
				...application,
				register,
				deregister: () => agent.client.catalog.deregister({ Node: host, ServiceID: ID }),
			};
		},

		/** Waits until exactly these instances or statuses are the responses for a service. */
		async serves(wanted: readonly (string | number)[], service = "api"): Promise<void> {
			await whileRunning(tools.slice(-1), `${service} responds with ${wanted.join(", ")}`, async () => {
				const seen = new Set<unknown>();
				for (let count = 0; count < 4 * wanted.length; count++) seen.add(await ask(service));
				return seen.size === wanted.length && wanted.every((each) => seen.has(each));
			});
		},

		fileLists: (ids: readonly string[]) =>
			eventually(`the file lists ${ids.join(", ")}`, () => {
				const listed = read("haproxy.cfg").match(/(?<=^\tserver )\S+(?= \S+ weight)/gm) ?? [];
				return listed.join() === ids.join();
			}),
	};
}
