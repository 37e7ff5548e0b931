import { appendFileSync, cpSync, readFileSync, writeFileSync } from "node:fs";
import { join, resolve } from "node:path";
import { newDir } from "../../test/routes/support.ts";
import { type Background, background, whileRunning } from "../../test/support/programs.ts";
import { programPath } from "../../test/support/tools.ts";
import { type Agent, startAgent } from "../agents.ts";
import { instancePut, putAll } from "../fill.ts";
import { dist, waitUntilIdle } from "../template-agents.ts";

const host = "127.0.0.1";
const otherServices = 100;
const otherInstances = 1_000;

/** The functions that only disco-template has, and what replaces them for consul-template. */
const replacements = [
	["server {{ .SafeName }} {{ .HostPort }}", "server {{ .ID }} {{ .Address }}:{{ .Port }}"],
	[' | entriesFor "haproxy"', ""],
	["instances .Name", "service .Name"],
	[".SafeName", ".Name"],
] as const;

/** The three programs between Docker and HAProxy. */
export interface Stack {
	readonly programs: Readonly<Record<"agent" | "registrator" | "template", Background["child"]>>;
	/** The copy of examples/haproxy, with haproxy.cfg. */
	readonly dir: string;
	reloads(): number;
	stop(): Promise<void>;
}

/** Starts the programs, and resolves when HAProxy has the other instances. Both sides use disco-registrator. */
export async function startStack(name: Agent["name"]): Promise<Stack> {
	const { path: dir, remove } = newDir();
	copyExample(name, dir);

	const agent = await startAgent(name, host);
	const registrator = background(process.execPath, [
		...[`${dist}/disco-registrator.js`, "-internal"],
		`consul://${host}:8500`,
	]);
	await putAll(host, otherInstances, (number) =>
		instancePut({ node: number % 50, service: `other${number % otherServices}`, id: `other-${number}`, port: 8_000 }),
	);

	const template = startTemplate(name, dir);
	const read = (file: string) => readFileSync(join(dir, file), "utf8");
	const stop = async () => {
		await Promise.all([template.stop("SIGINT"), registrator.stop()]);
		await agent.close();
		if (read("reloads") !== "") process.kill(Number(read("haproxy.pid")));
		remove();
	};

	const programs = { agent: agent.process, registrator: registrator.child, template: template.child };
	const isLoaded = () => read("haproxy.cfg").match(/^\tserver /gm)?.length === otherInstances && read("reloads") !== "";
	try {
		await whileRunning([registrator, template], "HAProxy with the other instances", isLoaded);
		await Promise.all(Object.values(programs).map(waitUntilIdle));
	} catch (error) {
		await stop();
		throw error;
	}

	return { programs, dir, reloads: () => read("reloads").length, stop };
}

/** Each reload adds one byte to the file `reloads`. */
function copyExample(name: Agent["name"], dir: string): void {
	cpSync("examples/haproxy", dir, { recursive: true });
	writeFileSync(join(dir, "reloads"), "");
	appendFileSync(join(dir, "reload"), "echo >>reloads\n");
	if (name === "disco") return;

	const file = join(dir, "haproxy.ctmpl");
	const text = replacements.reduce((all, [ours, theirs]) => all.replaceAll(ours, theirs), readFileSync(file, "utf8"));
	writeFileSync(file, text);
}

function startTemplate(name: Agent["name"], dir: string): Background {
	const options = { cwd: dir, env: { CONSUL_HTTP_ADDR: `${host}:8500` } };
	if (name === "consul")
		return background(programPath("consul-template"), ["-template", "haproxy.ctmpl:haproxy.cfg:./reload"], options);

	const args = [resolve(dist, "disco-template.js"), "-template", "haproxy.ctmpl:haproxy.cfg", "-exec", "./reload"];
	return background(process.execPath, args, options);
}
