import { existsSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import type { ContainerDraft } from "../../registrator/testing/containers.ts";
import { type DockerApi, startDockerApi } from "../../test/support/docker-api.ts";
import { type Background, background, whileRunning } from "../../test/support/programs.ts";
import { programWords, settledMs, siteOptions } from "./cpu.ts";
import { generate, keys, send, writeInput } from "./inputs.ts";
import type { DataSet, Row, Site } from "./row.ts";

/** A running program, and a function that causes one change and waits for its effect. */
interface Tool {
	readonly program: Background;
	readonly change: (round: number) => Promise<unknown>;
}

/** Starts a program, waits until it has done its first work, and passes it to `measure`. */
type WithTool = (site: Site, measure: (tool: Tool) => Promise<number>) => Promise<number>;

const waitMsMax = 120_000;
const changes = 5;

const startMs = ({ program }: Tool) => settledMs(program.child.pid);

async function changeMs({ program, change }: Tool): Promise<number> {
	await change(0);
	const beforeMs = await settledMs(program.child.pid);
	for (let round = 1; round <= changes; round++) await change(round);
	return ((await settledMs(program.child.pid)) - beforeMs) / changes;
}

function start(site: Site, name: string, args: readonly string[], env = {}): Background {
	const [file, ...words] = programWords(name);
	const options = siteOptions(site);
	return background(file, [...words, ...args], { ...options, env: { ...options.env, ...env } });
}

/** envconsul is not among the tools, so the peer is consul-template, which writes the same variables to a file. */
const withEnv: WithTool = async (site, measure) => {
	const file = join(site.dir, "variables");
	const template = '{{ range tree "app" }}{{ .Key | toUpper | replaceAll "/" "_" }}={{ .Value | toJSON }}\n{{ end }}';
	rmSync(file, { force: true });
	const program =
		site.agent.name === "disco"
			? start(site, "disco-env", ["-upcase", "-sanitize", "-prefix", "app", "-file", file, "sleep", "600"])
			: start(site, "consul-template", ["-template", `${writeInput(site, "env.ctmpl", template)}:${file}`]);
	const written = (text: string) =>
		whileRunning([program], text, () => existsSync(file) && readFileSync(file, "utf8").includes(text), waitMsMax);
	const change = async (round: number) => {
		await send(site, "PUT", "kv/app/changed", `change-${round}`);
		await written(`change-${round}`);
	};

	try {
		await written("value of");
		return await measure({ program, change });
	} finally {
		await program.stop("SIGINT");
	}
};

/** `run` starts the containers, and returns the number of services that they have. */
const withRegistrator =
	(run: (site: Site, docker: DockerApi) => number): WithTool =>
	async (site, measure) => {
		const docker = await startDockerApi(join(site.dir, "docker.sock"));
		const count = run(site, docker);
		const args = ["-ip", "127.0.0.1", `consul://${site.agent.host}:8500`];
		const program = start(site, "disco-registrator", args, { DOCKER_HOST: docker.address });
		const registered = (expected: number) => {
			const isComplete = async () =>
				Object.keys(JSON.parse((await send(site, "GET", "agent/services")).text)).length === expected;
			return whileRunning([program], `${expected} services`, isComplete, waitMsMax);
		};
		const change = (round: number) => {
			docker.start(`added${round}`, 9_000 + round);
			return registered(count + round + 1);
		};

		try {
			await registered(count);
			return await measure({ program, change });
		} finally {
			await program.stop();
			await docker.close();
		}
	};

const withContainers = withRegistrator(
	(site, docker) =>
		generate(site, (word, at) => docker.start(word, 10_000 + at, { environment: { SERVICE_NAME: `s${at >> 2}` } }))
			.length,
);

/** Returns the row for one container with many settings, which has one service unless `count` says otherwise. */
function containerRow(what: string, draft: (site: Site) => ContainerDraft, count = (_: Site) => 1): Row {
	const withTool = withRegistrator((site, docker) => {
		docker.start("large", 9_000, draft(site));
		return count(site);
	});
	const name = `disco-registrator, a container with many ${what}`;
	return { name, data: { size: 100 }, hasPeer: false, measure: (site) => withTool(site, startMs) };
}

const publishedPorts = (site: Site) =>
	Object.fromEntries(generate(site, (_, at) => [`${10_000 + at}/tcp`, [`0.0.0.0:${10_000 + at}`]]));

function toolRows(name: string, data: () => DataSet, hasPeer: boolean, withTool: WithTool): readonly Row[] {
	return [
		{ hasPeer, name: `${name}, start`, data: data(), measure: (site) => withTool(site, startMs) },
		{
			hasPeer,
			name: `${name}, one change`,
			data: data(),
			excludesStart: true,
			measure: (site) => withTool(site, changeMs),
		},
	];
}

/** The registrator leaves its services behind, so each of its rows has a data set, and with it an agent, of its own. */
export const registratorAndEnvRows: readonly Row[] = [
	...toolRows("disco-env", () => keys, true, withEnv),
	...toolRows("disco-registrator", () => ({ size: 200 }), false, withContainers),
	containerRow("tags", (site) => ({ environment: { SERVICE_TAGS: generate(site, (word) => word).join(",") } })),
	containerRow("labels", (site) => ({ labels: Object.fromEntries(generate(site, (word) => [`app.${word}`, word])) })),
	containerRow(
		"named ports",
		(site) => ({
			published: publishedPorts(site),
			environment: Object.fromEntries(generate(site, (word, at) => [`SERVICE_${10_000 + at}_NAME`, word])),
		}),
		(site) => site.size,
	),
];
