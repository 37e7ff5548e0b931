import { existsSync, readFileSync } from "node:fs";
import { type LocalContainers, localContainersFile } from "../../../lib/catalog/container-instances.ts";
import { errorMessage } from "../../../lib/errors.ts";
import { type MergedRoute, parseRouteAddress } from "../../../lib/routes/index.ts";
import { edgeBalancerDir } from "../../../lib/routes/local-routes.ts";
import { dockerAddress } from "../../../registrator/docker/address.ts";
import { dockerClient } from "../../../registrator/docker/client.ts";

type Environment = Readonly<Record<string, string | undefined>>;

const containersPath = `${edgeBalancerDir}/${localContainersFile}`;
const blockedCode = 42;
const connect = `const fail = () => process.exit(${blockedCode});
net.connect(process.argv[2], process.argv[1], () => process.exit()).setTimeout(3000, fail).on("error", fail)`;

/**
 * In disco-edge, returns the route with a problem if containers cannot connect to its name inside. The firewall's rules cannot be read without
 * further rights, so a short-lived container of our own image tries it.
 */
export async function withFirewallCheck(route: MergedRoute, env: Environment): Promise<MergedRoute> {
	if (route.State !== "ok" || !existsSync(containersPath)) return route;
	const { gateway } = JSON.parse(readText(containersPath)) as LocalContainers;
	const { scheme, port: tcpPort } = parseRouteAddress(route.Address);
	const port = tcpPort || (scheme === "http" ? env["DISCO_HTTP_PORT"] || 80 : env["DISCO_HTTPS_PORT"] || 443);
	const what = `containers of this machine can connect to ${gateway}:${port}`;
	try {
		if (gateway === undefined || (await connects(gateway, String(port), env))) return route;
	} catch (error) {
		return { ...route, Warnings: [...(route.Warnings ?? []), `it is unknown whether ${what}: ${errorMessage(error)}`] };
	}
	const problem = `no ${what}; if a firewall is the cause: ufw allow to ${gateway} port ${port} proto tcp`;
	return { ...route, State: "degraded", Problems: [problem] };
}

const readText = (path: string) => readFileSync(path, "utf8");

async function connects(host: string, port: string, env: Environment): Promise<boolean> {
	const docker = await dockerClient(dockerAddress(env, { exists: existsSync, readText }, false));
	const [, ownId] = /containers\/([0-9a-f]{64})\//.exec(readText("/proc/self/mountinfo")) ?? [];
	if (ownId === undefined) throw new Error("the ID of this container cannot be found");
	const limit = { abortSignal: AbortSignal.timeout(30_000) };
	const container = await docker.createContainer({
		Image: (await docker.getContainer(ownId).inspect(limit)).Image,
		Entrypoint: ["node", "-e", connect, host, port],
		User: "65534",
		Healthcheck: { Test: ["NONE"] },
		Labels: { "disco.balancer": "false" },
		HostConfig: { CapDrop: ["ALL"] },
		...limit,
	});
	try {
		await container.start(limit);
		const { StatusCode } = await container.wait(limit);
		if (StatusCode !== 0 && StatusCode !== blockedCode) throw new Error(`the attempt ended with ${StatusCode}`);
		return StatusCode === 0;
	} finally {
		await container.remove({ force: true, v: true });
	}
}
