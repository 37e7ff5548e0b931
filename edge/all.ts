import { nodeHaproxyClient } from "../lib/haproxy/index.ts";
import { nodeClock } from "../lib/node/index.ts";
import {
	agentAddress,
	childProgram,
	type Environment,
	isAgentListening,
	lookUpUser,
	nodeProcesses,
	waitingForDocker,
	waitingForPorts,
} from "./child.ts";
import { probeAgent, probeHaproxy } from "./health.ts";
import { type Image, whenReady } from "./supervisor.ts";
import { sharedVariables } from "./variables.ts";

/**
 * The name under which the registrator owns its services. It is fixed, so that a new container takes over whatever the
 * previous one registered.
 */
const owner = "all-in-one";

/**
 * Returns the programs of the disco-all image. `args` are passed to the agent. Only the registrator runs as root,
 * because root owns the Docker socket.
 */
export function allPrograms(
	args: readonly string[],
	{ DISCO_NOTIFY, DISCO_BACKUP_COMMAND, ...env }: Environment,
): Image {
	const serverArgs = ["-server", "-bootstrap", "-data-dir=/data", `-node=${env["DISCO_NODE"] ?? "docker"}`];
	const agent = childProgram(
		nodeProcesses,
		"agent",
		["disco", "agent", ...serverArgs, "-client=0.0.0.0", "-ui", ...args],
		{
			env: { ...sharedVariables(env, args), DISCO_NOTIFY, DISCO_BACKUP_COMMAND, DISCO_CONTAINER_OWNER: owner },
			user: lookUpUser("disco"),
		},
	);

	// HAProxy serves every registered service on the public port, so only containers with a SERVICE_NAME are registered
	// (-explicit).
	const registratorArgs = [
		"-internal",
		"-explicit",
		"-cleanup",
		`-owner=${owner}`,
		`-labels=${env["DISCO_LABELS"] ?? ""}`,
	];
	const tools = [
		childProgram(nodeProcesses, "registrator", ["disco-registrator", ...registratorArgs, `consul://${agentAddress}`], {
			env: { ...sharedVariables(env), ...waitingForDocker },
		}),
		childProgram(nodeProcesses, "balancer", ["by-name.sh", "balancer", "-by-name", "-data-dir=/data/balancer"], {
			env: { ...env, ...waitingForPorts },
			user: lookUpUser("disco"),
		}),
	];

	return {
		agent,
		tools: tools.map((tool) => whenReady(tool, isAgentListening, nodeClock)),
		healthSocket: "/run/disco/health.sock",
		probes: [probeAgent, () => probeHaproxy(nodeHaproxyClient, "/run/disco/haproxy.sock")],
	};
}
