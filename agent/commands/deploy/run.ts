import { hostname } from "node:os";
import { DiscoError, errorMessage } from "../../../lib/errors.ts";
import { nodeClock } from "../../../lib/node/index.ts";
import type { CommandIo } from "../command.ts";
import type { DeployAgent } from "./adapters/agent.ts";
import { Compose } from "./adapters/compose.ts";
import { DockerCli } from "./adapters/docker-cli.ts";
import { connectHosts, type Host } from "./adapters/hosts.ts";
import type { Context } from "./context.ts";
import { Deployment } from "./deployment.ts";
import { describeTarget, reportService } from "./describe.ts";
import { interpolatedVariables } from "./interpolation.ts";
import { watchInterruption } from "./interruption.ts";
import { Output, type Report } from "./output.ts";
import type { Project } from "./plan/project.ts";
import { fetchImages, type ImageOptions } from "./steps/images.ts";
import { Journal } from "./steps/journal.ts";
import { requireBalancers, settleRecreations, surveyHost } from "./steps/survey.ts";
import type { Target } from "./steps/target.ts";

export interface DeployOptions extends ImageOptions {
	readonly files: readonly string[];
	readonly envFiles: readonly string[];
	readonly composeOptions: readonly string[];
	readonly hosts: readonly string[];
	readonly services: readonly string[];
	readonly readyMs: number;
	readonly isDryRun: boolean;
	readonly isJson: boolean;
	readonly separateAgent: DeployAgent | undefined;
	readonly env: CommandIo["env"];
}

/** Runs the command, and returns its exit code. */
export async function runDeploy(options: DeployOptions, io: CommandIo): Promise<number> {
	const interruption = watchInterruption(io);
	const output = new Output(interruption.io, options.isJson);
	const opened: { close(): unknown }[] = [];

	try {
		const context = { clock: nodeClock, output, signal: interruption.signal, readyMs: options.readyMs };
		const report = await deployProject(options, opened, context);
		output.finish(report);
		return report.Outcome === "failed" || report.Outcome === "rolled-back" ? 1 : 0;
	} catch (error) {
		if (!(error instanceof DiscoError)) throw error;
		output.refuse(error.message);
		return 1;
	} finally {
		for (const closed of await Promise.allSettled(opened.map(async (each) => each.close()))) {
			if (closed.status === "rejected") output.warn(`failed to release the lock: ${errorMessage(closed.reason)}`);
		}
		interruption.release();
	}
}

async function deployProject(
	options: DeployOptions,
	opened: { close(): unknown }[],
	context: Context,
): Promise<Report> {
	const { env, isDryRun } = options;
	const startMs = context.clock.monotonicMs();
	let project = await readProject(options, context);

	context.output.waiting("connecting");
	const hosts = await connectHosts(options.hosts, { ...options, project: project.name, opened, context });
	const user = env["SUDO_USER"] ?? env["USER"] ?? env["USERNAME"] ?? `process ${process.pid}`;
	const journal = new Journal(hosts[0].agent, project.name, `${user}@${hostname()}`, context);

	if (isDryRun) await journal.read();
	else {
		// The files may have changed while another deployment had the lock.
		if (await journal.lock()) project = await readProject(options, context);
		await onAllHosts(hosts, (host) => fetchImages(project, host, options, context));
		await onAllHosts(hosts, (host) => settleRecreations(project, host, context));
	}

	const targets = await planTargets(project, hosts, journal, context);
	const changes = targets.filter(({ action }) => action !== "none");
	if (changes.some(({ hasRoute }) => hasRoute)) await requireBalancers(hosts[0], project, context);
	context.signal.throwIfAborted();
	if (changes.length > 0 && !isDryRun) return new Deployment(targets, journal, context).run(startMs);

	for (const line of targets.flatMap((target) => describeTarget(target, targets))) context.output.line(line);
	return {
		Outcome: changes.length === 0 ? "unchanged" : "planned",
		Text:
			changes.length === 0 ? "Everything is up to date." : "This was a dry run. Nothing was pulled, built or changed.",
		Services: targets.map((target) => reportService(target, target.containers)),
	};
}

async function readProject(options: DeployOptions, { output }: Context): Promise<Project> {
	const { env, files, envFiles, hosts, composeOptions, services } = options;
	for (const variables of interpolatedVariables(env, files, envFiles)) output.redactor.add(variables);

	const { project, warnings } = await new Compose(new DockerCli(hosts[0], env), composeOptions).read(services);
	for (const { definition } of project.services) {
		const { build, pre_stop = [], post_start = [] } = definition;
		output.redactor.add(build?.args);
		for (const { environment } of [definition, ...pre_stop, ...post_start]) output.redactor.add(environment);
	}

	output.redactor.showNamesOf(project);
	for (const warning of warnings) output.warn(warning);
	return project;
}

/** Returns the updates in their order: each service on all hosts, before the next service. */
async function planTargets(
	project: Project,
	hosts: readonly Host[],
	journal: Journal,
	context: Context,
): Promise<readonly Target[]> {
	const plans = await onAllHosts(hosts, async (host) => {
		const updates = await surveyHost(project, host, journal.pending, context);
		const where = hosts.length === 1 ? "" : ` on ${host.node}`;
		const neighbours = updates.flatMap(({ containers }) => containers);
		return updates.map((update) => ({ ...update, host, where, neighbours }));
	});
	return project.services.flatMap((service) => plans.flat().filter((target) => target.service === service));
}

/** Fails only when the work has ended on every host, so that none continues without the lock. */
async function onAllHosts<Result>(
	hosts: readonly Host[],
	work: (host: Host) => Promise<Result>,
): Promise<readonly Result[]> {
	const running = hosts.map(work);
	await Promise.allSettled(running);
	return Promise.all(running);
}
