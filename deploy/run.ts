import { existsSync } from "node:fs";
import { hostname } from "node:os";
import { DiscoError, errorMessage } from "../lib/errors.ts";
import { nodeClock } from "../lib/node/index.ts";
import type { CommandIo } from "../lib/terminal/command-io.ts";
import type { DeployAgent } from "./adapters/agent.ts";
import { Compose } from "./adapters/compose.ts";
import { DockerCli } from "./adapters/docker-cli.ts";
import { connectHosts } from "./adapters/hosts.ts";
import type { Context } from "./context.ts";
import { deployProject } from "./deploy-project.ts";
import { interpolatedVariables } from "./interpolation.ts";
import { watchInterruption } from "./interruption.ts";
import { Output } from "./output.ts";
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
	let project = await readProject(options, context);

	context.output.showWaiting("connecting");
	const hosts = await connectHosts(options.hosts, { ...options, project: project.name, opened, context });
	const user = env["SUDO_USER"] ?? env["USER"] ?? env["USERNAME"] ?? `process ${process.pid}`;
	const journal = new Journal(hosts[0].agent, project.name, `${user}@${hostname()}`, context);

	if (options.isDryRun) {
		await journal.read();
	} else {
		// Read the project again after waiting for another deployment, because the files may have changed in the meantime.
		const hasWaited = await journal.lock();
		if (hasWaited) project = await readProject(options, context);
	}

	return { ...context, project, hosts, journal, userOptions: options, startMs, existsLocally: existsSync };
}

/** Reads the Compose project, and registers its variables and secrets with the redactor. */
async function readProject(options: DeployOptions, { output }: Context): Promise<Project> {
	const { env, files, envFiles, hosts, composeOptions, services } = options;
	// This comes first, because Compose may quote these variables in an error.
	for (const variables of interpolatedVariables(env, files, envFiles)) output.redactor.add(variables);

	const { project, warnings } = await new Compose(new DockerCli(hosts[0], env), composeOptions).read(services);
	for (const { definition } of project.all) {
		const { build, pre_stop = [], post_start = [] } = definition;
		output.redactor.add(build?.args);
		for (const { environment } of [definition, ...pre_stop, ...post_start]) output.redactor.add(environment);
	}

	output.redactor.add(readSecretFiles(project));
	output.redactor.allowProjectNames(project);
	for (const warning of warnings) output.warn(warning);

	if (!options.skipsDependencies || services.length === 0) return project;
	return { ...project, services: project.services.filter(({ name }) => services.includes(name)) };
}
