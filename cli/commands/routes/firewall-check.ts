import { existsSync, readFileSync } from "node:fs";
import { dockerAddress } from "../../../lib/docker/address.ts";
import { createDockerClient } from "../../../lib/docker/client.ts";
import { errorMessage } from "../../../lib/errors.ts";
import { type LocalContainers, localContainersFile } from "../../../protocol/catalog/container-instances.ts";
import { type MergedRoute, parseRouteAddress } from "../../../protocol/routes/index.ts";
import { edgeBalancerDir } from "../../../protocol/routes/local-routes.ts";

type Environment = Readonly<Record<string, string | undefined>>;

const containersPath = `${edgeBalancerDir}/${localContainersFile}`;
const blockedExitCode = 42;
/**
 * Runs in the test container. It connects to the host and port in its arguments, and exits with `blockedExitCode` if
 * that fails.
 */
const connectScript = `const fail = () => process.exit(${blockedExitCode});
net.connect(process.argv[2], process.argv[1], () => process.exit()).setTimeout(3000, fail).on("error", fail)`;

/**
 * Inside disco-edge, marks the route as degraded if containers cannot connect to its internal name. Reading the
 * firewall rules would need additional privileges, so a short-lived container of our own image tries to connect
 * instead.
 */
export async function withFirewallCheck(route: MergedRoute, env: Environment): Promise<MergedRoute> {
	if (route.State !== "ok" || !existsSync(containersPath)) return route;

	const { gateway } = JSON.parse(readText(containersPath)) as LocalContainers;
	const { scheme, port: tcpPort } = parseRouteAddress(route.Address);
	const httpPort = scheme === "http" ? env["DISCO_HTTP_PORT"] || 80 : env["DISCO_HTTPS_PORT"] || 443;
	const port = tcpPort || httpPort;
	// Completes both "failed to check whether ..." and "no ...".
	const claim = `containers on this machine can connect to ${gateway}:${port}`;

	try {
		if (gateway === undefined || (await canContainerConnect(gateway, String(port), env))) return route;
	} catch (error) {
		return {
			...route,
			Warnings: [...(route.Warnings ?? []), `failed to check whether ${claim}: ${errorMessage(error)}`],
		};
	}

	const problem = `no ${claim}; if a firewall is the cause, run: ufw allow to ${gateway} port ${port} proto tcp`;
	return { ...route, State: "degraded", Problems: [problem] };
}

const readText = (path: string) => readFileSync(path, "utf8");

async function canContainerConnect(host: string, port: string, env: Environment): Promise<boolean> {
	const compat = false;
	const docker = await createDockerClient(dockerAddress(env, { exists: existsSync, readText }, compat));

	// Docker mounts files such as /etc/hosts from a directory that is named after the container's ID.
	const [, ownId] = /containers\/([0-9a-f]{64})\//.exec(readText("/proc/self/mountinfo")) ?? [];
	if (ownId === undefined) throw new Error("failed to determine the ID of this container");

	const timeout = { abortSignal: AbortSignal.timeout(30_000) };
	const container = await docker.createContainer({
		Image: (await docker.getContainer(ownId).inspect(timeout)).Image,
		Entrypoint: ["node", "-e", connectScript, host, port],
		// The user `nobody`.
		User: "65534",
		Healthcheck: { Test: ["NONE"] },
		Labels: { "disco.balancer": "false" },
		HostConfig: { CapDrop: ["ALL"] },
		...timeout,
	});

	try {
		await container.start(timeout);
		const { StatusCode } = await container.wait(timeout);
		if (StatusCode !== 0 && StatusCode !== blockedExitCode)
			throw new Error(`the test container exited with code ${StatusCode}`);
		return StatusCode === 0;
	} finally {
		await container.remove({ force: true, v: true });
	}
}
