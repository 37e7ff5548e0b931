import { existsSync } from "node:fs";
import { hostname } from "node:os";
import { isDeepStrictEqual } from "node:util";
import { DiscoError, errorMessage } from "../lib/errors.ts";
import { nodeClock } from "../lib/node/index.ts";
import type { CommandIo } from "../lib/terminal/command-io.ts";
import type { DeployAgent } from "./adapters/agent.ts";
import { Compose } from "./adapters/compose.ts";
import { DockerCli } from "./adapters/docker-cli.ts";
import { connectHosts } from "./adapters/hosts.ts";
import type { Context } from "./context.ts";
import { deployProject } from "./deploy-project.ts";
import { deployError } from "./errors.ts";
import { interpolatedVariables } from "./interpolation.ts";
import { watchInterruption } from "./interruption.ts";
import { Output } from "./output.ts";
import { choosePlaces, type Place } from "./plan/placement.ts";
import type { Project } from "./plan/project.ts";
import { listReleases, rollBackProject } from "./roll-back-project.ts";
import { readSecretFiles } from "./secret-files.ts";
import type { Session, UserOptions } from "./session.ts";
import { Journal } from "./steps/journal.ts";

const tasks = { deploy: deployProject, rollback: rollBackProject, list: listReleases };

export interface DeployOptions extends UserOptions {
	readonly task: keyof typeof tasks;
	readonly files: readonly string[];
	readonly envFiles: readonly string[];
	/** The options to pass to every `docker compose` command. */
	readonly composeOptions: readonly string[];
	readonly hosts: readonly string[];
	readonly readyMs: number;
	readonly conversionMs: number;
	readonly isJson: boolean;
	/** The agent that -http-addr specifies. If undefined, the agent in each host's disco container is used. */
	readonly separateAgent: DeployAgent | undefined;
	readonly env: CommandIo["env"];
}

/** Runs `disco deploy` or `disco rollback`, and returns its exit code. */
export async function runDeploy(options: DeployOptions, io: CommandIo): Promise<number> {
	const interruption = watchInterruption(io);
	const output = new Output(interruption.io, options.isJson);
	const opened: { close(): unknown }[] = [];

	try {
		const { readyMs, conversionMs } = options;
		const context = { clock: nodeClock, output, signal: interruption.signal, readyMs, conversionMs };
		const report = await tasks[options.task](await openSession(options, opened, context));
		output.finish(report);
		return report.Outcome === "failed" || report.Outcome === "rolled-back" ? 1 : 0;
	} catch (error) {
		if (!(error instanceof DiscoError)) throw error;
		output.reportRejection(error.message);
		return 1;
	} finally {
		for (const closed of await Promise.allSettled(opened.map(async (each) => each.close()))) {
			if (closed.status === "rejected") output.warn(`failed to release the lock: ${errorMessage(closed.reason)}`);
		}
		interruption.release();
	}
}

/**
 * Reads the project, connects to the hosts and acquires the project's lock. Adds each connection to `opened`, so that
 * the caller can close it even if this fails.
 */
async function openSession(options: DeployOptions, opened: { close(): unknown }[], context: Context): Promise<Session> {
	const { env } = options;
	const startMs = context.clock.monotonicMs();
	const first = await readProject(options, context);
	let { project } = first;

	context.output.showWaiting("connecting");
	const hosts = await connectHosts(first.places, { ...options, project: project.name, opened, context });
	const user = env["SUDO_USER"] ?? env["USER"] ?? env["USERNAME"] ?? `process ${process.pid}`;
	const journal = new Journal(hosts[0].agent, project.name, `${user}@${hostname()}`, context);

	if (options.isDryRun) {
		await journal.read();
	} else {
		// Read the project again after waiting for another deployment, because the files may have changed in the meantime.
		const hasWaited = await journal.lock();
		const latest = hasWaited ? await readProject(options, context) : first;
		if (!isDeepStrictEqual(latest.places, first.places))
			throw deployError("the machines in the Compose file have changed during the wait; run this command again");
		project = latest.project;
	}

	const hasListedHosts = options.hosts.length === 0 && first.places[0]?.address !== undefined;
	return {
		...context,
		project,
		hosts,
		journal,
		userOptions: { ...options, hasListedHosts },
		startMs,
		existsLocally: existsSync,
	};
}

/** Reads the Compose project and its machines, and registers its variables and secrets with the redactor. */
async function readProject(
	options: DeployOptions,
	{ output }: Context,
): Promise<{ project: Project; places: readonly Place[] }> {
	const { env, files, envFiles, hosts, composeOptions, services } = options;
	// This comes first, because Compose may quote these variables in an error.
	for (const variables of interpolatedVariables(env, files, envFiles)) output.redactor.add(variables);

	const compose = new Compose(new DockerCli(hosts[0], env), composeOptions);
	const readings = [compose.read(services), compose.readPlacement(services)] as const;

	// If both fail, the first has the better message.
	await Promise.allSettled(readings);
	const [{ project, warnings }, placement] = [await readings[0], await readings[1]];
	for (const { definition } of project.all) {
		const { build, pre_stop = [], post_start = [] } = definition;
		output.redactor.add(build?.args);
		for (const { environment } of [definition, ...pre_stop, ...post_start]) output.redactor.add(environment);
	}

	output.redactor.add(readSecretFiles(project));
	output.redactor.allowProjectNames(project);
	for (const warning of warnings) output.warn(warning);

	const skipsOthers = options.skipsDependencies && services.length > 0;
	const selected = project.services.filter(({ name }) => !skipsOthers || services.includes(name));
	const names = selected.map(({ name }) => name);

	const places = choosePlaces(placement, names, { flagged: hosts, named: services });
	if (options.separateAgent !== undefined && places.length > 1)
		throw deployError("-http-addr belongs to one host, but the Compose file names several; choose one with -H");

	for (const name of names.filter((each) => places.every(({ skipped }) => skipped.includes(each))))
		output.warn(`skipping ${name}, whose x-disco.hosts has none of the -H options; name it to deploy it there`);
	return { project: { ...project, services: selected }, places };
}
