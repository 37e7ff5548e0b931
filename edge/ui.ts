import { once } from "node:events";
import { rmSync, writeFileSync } from "node:fs";
import { isDeepStrictEqual } from "node:util";
import { type Client, createClient } from "../client/index.ts";
import { pause } from "../lib/env/index.ts";
import { nodeClock } from "../lib/node/index.ts";
import { clusterFile, fetchAgentAddress } from "./agent.ts";
import { agentAddress } from "./child.ts";
import { waitFor } from "./supervisor.ts";

const serviceName = "disco-ui";
const refreshMs = 30_000;

const connect = () => createClient({ address: agentAddress, tokenFile: clusterFile("registrator.token") });

type Meta = Readonly<Record<string, string>>;

/**
 * Keeps the web UI's service registered with the route in `meta`, or deregisters it if `meta` is undefined. Runs until
 * `stop` is aborted. `markerFile` exists as long as the service may be registered, so that a later start knows to
 * deregister it.
 */
export async function maintainUiRoute(meta: Meta | undefined, markerFile: string, stop: AbortSignal): Promise<string> {
	if (meta !== undefined) writeFileSync(markerFile, "", { mode: 0o600 });

	// The agent reports its address once it is ready.
	while (await waitFor(fetchAgentAddress, nodeClock, stop)) {
		await syncRegistration(connect, meta, stop);
		if (meta === undefined) {
			rmSync(markerFile, { force: true });
			break;
		}
		await pause(refreshMs, nodeClock, stop);
	}

	// Keep running even if there is nothing left to do, because the supervisor would restart a program that returns.
	if (!stop.aborted) await once(stop, "abort");
	return "stopped";
}

/**
 * Registers, updates or deregisters the service so that it matches `Meta`. The service has a loopback address, so each
 * balancer in the cluster sends the requests to the agent on its own machine.
 */
export async function syncRegistration(
	openClient: () => Client,
	Meta: Meta | undefined,
	signal: AbortSignal,
): Promise<void> {
	const client = openClient();
	const [Address = "", port] = agentAddress.split(":");

	try {
		const current = (await client.agent.services({ signal }))[serviceName];
		if (isDeepStrictEqual(current && { ...current.Meta }, Meta)) return;
		if (Meta === undefined) await client.agent.deregisterService(serviceName, { signal });
		else await client.agent.registerService({ Name: serviceName, Address, Port: Number(port), Meta }, { signal });
	} finally {
		client.close();
	}
}
