import { cpSync, readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { signalProcess } from "../../lib/process/group.ts";
import { newDir } from "../../test/routes/support.ts";
import { findHaproxies, findProcesses } from "../../test/support/balancer.ts";
import { type Background, background, whileRunning } from "../../test/support/programs.ts";
import { programPath } from "../../test/support/tools.ts";
import { type Agent, startAgent } from "../agents.ts";
import { instancePut, putAll } from "../fill.ts";
import { dist, waitUntilIdle } from "../template-agents.ts";

export const agentHost = "127.0.0.1";
const otherServices = 100;
const otherInstances = 1_000;

/** The functions that only disco-template has, and what replaces them for consul-template. */
const replacements = [
	[
		"{{- nginxServers .Name }}",
		`{{- range service .Name "passing,warning" }}
		server {{ .Address }}:{{ .Port }} max_fails=0;
{{- else }}
		server 127.0.0.1:1 down;
{{- end }}`,
	],
	["server {{ .SafeName }} {{ .HostPort }}", "server {{ .ID }} {{ .Address }}:{{ .Port }}"],
	[".HostPort", 'print .Address ":" .Port'],
	[/ \| (entriesFor|quoteFor) "\w+"/g, ""],
	['quoteFor "nginx" ', ""],
	['"passing" "warning"', '"passing,warning"'],
	["instances .Name", "service .Name"],
	[".SafeName", ".Name"],
] as const;

/** Lets a request choose its server, so that it does not have to wait for the server's turn. */
const chooseServer = "\tuse-server %[req.hdr(x-server)] if { req.hdr(x-server) -m found }\n";

/** Each proxy's file, and the template that consul-template gets. */
const proxies = {
	haproxy: { file: "haproxy.cfg", plainTemplate: "plain.ctmpl" },
	nginx: { file: "nginx.conf", plainTemplate: "nginx.ctmpl" },
};
export type ProxyName = keyof typeof proxies;

/** The three programs between Docker and the proxy. */
export interface Stack {
	readonly programs: Readonly<Record<"agent" | "registrator" | "template", Background["child"]>>;
	/** Returns the text of the proxy's file. */
	config(): string;
	haproxyProcesses(): number;
	reloads(): number;
	stop(): Promise<void>;
}

/** Starts the programs, and resolves when the proxy has the other instances. Both sides use disco-registrator. */
export async function startStack(name: Agent["name"], proxy: ProxyName): Promise<Stack> {
	const { path: dir, remove } = newDir();
	const { file } = proxies[proxy];
	copyExample(name, proxy, dir);

	const agent = await startAgent(name, agentHost);
	const registrator = background(process.execPath, [
		...[`${dist}/disco-registrator.js`, "-internal"],
		`consul://${agentHost}:8500`,
	]);
	await putAll(agentHost, otherInstances, (number) =>
		instancePut({ node: number % 50, service: `other${number % otherServices}`, id: `other-${number}`, port: 8_000 }),
	);

	const template = startTemplate(name, proxy, dir);
	const read = (path: string) => readFileSync(join(dir, path), "utf8");
	const stop = async () => {
		await Promise.all([template.stop("SIGINT"), registrator.stop()]);
		await agent.close();
		for (const pid of findProcesses(proxy, dir)) signalProcess(pid, "SIGKILL");
		remove();
	};

	const programs = { agent: agent.process, registrator: registrator.child, template: template.child };
	const isLoaded = () =>
		read(file).match(/^\t+server .*:8000 ?/gm)?.length === otherInstances && read("reloads") !== "";
	try {
		await whileRunning([registrator, template], "the proxy with the other instances", isLoaded);
		await Promise.all(Object.values(programs).map(waitUntilIdle));
	} catch (error) {
		await stop();
		throw error;
	}

	return {
		programs,
		config: () => read(file),
		haproxyProcesses: () => findHaproxies(dir).length,
		reloads: () => read("reloads").length,
		stop,
	};
}

/** Copies the example, or its plain form for consul-template. Each reload adds one byte to the file `reloads`. */
function copyExample(name: Agent["name"], proxy: ProxyName, dir: string): void {
	cpSync(`examples/${proxy}`, dir, { recursive: true });
	const read = (file: string) => readFileSync(join(dir, file), "utf8");
	writeFileSync(join(dir, "reloads"), "");
	writeFileSync(join(dir, "reload"), read("reload").replace("set -eu\n", "$&echo >>reloads\n"));

	const text =
		name === "disco"
			? read(`${proxy}.ctmpl`)
			: replacements.reduce((all, [ours, theirs]) => all.replaceAll(ours, theirs), read(proxies[proxy].plainTemplate));
	const serviceBackend = /^backend .*_backend\n/m;
	writeFileSync(join(dir, `${proxy}.ctmpl`), text.replace(serviceBackend, `$&${chooseServer}`));
}

function startTemplate(name: Agent["name"], proxy: ProxyName, dir: string): Background {
	const options = { cwd: dir, env: { CONSUL_HTTP_ADDR: `${agentHost}:8500` } };
	const template = `${proxy}.ctmpl:${proxies[proxy].file}`;
	if (name === "consul")
		return background(programPath("consul-template"), ["-template", `${template}:./reload`], options);

	const args = [resolve(dist, "disco-template.js"), "-template", template, "-exec", "./reload"];
	return background(process.execPath, args, options);
}
