import { copyFileSync, existsSync, mkdirSync, rmSync } from "node:fs";
import { DiscoError } from "../lib/errors.ts";
import { nodeClock } from "../lib/node/index.ts";
import { hasIdentity } from "./agent.ts";
import { balancerCommand, balancerDir } from "./balancer.ts";
import { type ChildOptions, lookUpUser, startChild, waitForExit } from "./child.ts";
import { connectEdgeDocker } from "./docker.ts";
import { nodeFiles } from "./files.ts";
import { checkDroppedVariables } from "./handover/dropped-variables.ts";
import type { EdgeSettings } from "./settings.ts";

const timeoutMs = 30_000;

/**
 * Validates a new container's options while the old container (`previousId`) is still serving. It writes only to
 * `scratchDir`, and the programs that it runs print their own error messages. Errors: `OPTION_INVALID`,
 * `DOCKER_UNREACHABLE`.
 */
export async function checkEdge(
	{ containerEnv, env, agentCommand, agentEnv }: EdgeSettings,
	scratchDir: string,
	previousId: string | undefined,
	log: (line: string) => void,
): Promise<void> {
	const docker = await connectEdgeDocker(env);
	await docker.ping();

	const previous = (previousId && (await docker.inspect(previousId))) as { Config?: { Env?: string[] } } | undefined;
	const dropped = checkDroppedVariables(previous?.Config?.Env ?? [], containerEnv);
	if (dropped.length > 0)
		log(`warning: this container is missing variables that the previous one had: ${dropped.join(", ")}`);

	// If the agent has no identity yet, the old container is not serving anything that needs protecting. Skip the
	// remaining checks, because `-prepare` would create an identity.
	if (!hasIdentity()) return;

	mkdirSync(scratchDir, { recursive: true, mode: 0o700 });
	try {
		const savedRoutesFile = `${balancerDir}/routes.json`;
		const hasRoutes = existsSync(savedRoutesFile);
		if (hasRoutes) copyFileSync(savedRoutesFile, `${scratchDir}/routes.json`);

		// With saved routes, the balancer renders its configuration once. Without them, it can only parse its options.
		const dryRunArgs = ["-dry", hasRoutes ? "-once" : "-parse-only", "-log-level=error"];
		const problems = await Promise.all([
			runCheck("agent", [...agentCommand, "-prepare"], { env: agentEnv, user: lookUpUser("disco") }),
			runCheck("balancer", [...balancerCommand(nodeFiles, scratchDir), ...dryRunArgs], {
				env: { ...env, DISCO_METRICS_SOCKETS: undefined },
			}),
		]);

		const problem = problems.find((each) => each !== undefined);
		if (problem !== undefined) throw new DiscoError("OPTION_INVALID", problem);
	} finally {
		rmSync(scratchDir, { recursive: true, force: true });
	}
}

/** Runs a program that only checks its options, and returns the problem, if any. */
async function runCheck(name: string, command: readonly string[], options: ChildOptions): Promise<string | undefined> {
	const child = startChild(command, { ...options, stdio: ["ignore", "ignore", "inherit"] });
	const timeout = AbortSignal.timeout(timeoutMs);
	await waitForExit(child, nodeClock, timeout, () => child.kill("SIGKILL"));
	if (timeout.aborted) return `the ${name} did not finish checking its options within ${timeoutMs / 1000} s`;
	return child.exitCode === 0 ? undefined : `the ${name} rejected its options`;
}
