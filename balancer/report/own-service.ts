import { readFileSync } from "node:fs";
import { hostname, networkInterfaces } from "node:os";
import type { Client } from "../../client/index.ts";
import { Backoff } from "../../lib/async/backoff.ts";
import { InOrder } from "../../lib/async/in-order.ts";
import type { Clock } from "../../lib/env/index.ts";
import { errorMessage } from "../../lib/errors.ts";
import type { Logger } from "../../lib/log/index.ts";
import { hostPort } from "../../lib/net/ip-address.ts";
import { createDenialTracker, isDenial } from "../../protocol/tools/denial-tracker.ts";
import type { RoutesConfig } from "../settings/index.ts";

type Dependencies = Readonly<{ client: Client; clock: Clock; log: Logger; signal: AbortSignal }>;

const deniedEffect = "services are still served by name, but DNS does not answer for NAME.haproxy.service.consul";

/**
 * Returns a function that starts to register this balancer as a service. A failed registration is retried until it
 * succeeds, or until the function is called again.
 */
export function createSelfRegistration(config: RoutesConfig, { client, clock, log, signal }: Dependencies): () => void {
	const queue = new InOrder();
	const denials = createDenialTracker();
	let latestGeneration = 0;

	async function attempt(generation: number, backoff: Backoff): Promise<void> {
		try {
			await queue.run(async () => {
				const isCurrent = generation === latestGeneration && !signal.aborted;
				if (isCurrent) await register(config, client);
			});
		} catch (error) {
			// The token of disco-edge's balancer never has this permission, so a denial is logged only once.
			const isRepeated = error instanceof Error && !denials.shouldLog("haproxy", error);
			const effect = error instanceof Error && isDenial(error) ? `; ${deniedEffect}` : "";
			if (!isRepeated) log.warn(`failed to register the service haproxy: ${errorMessage(error)}${effect}`);
			void backoff.wait(clock, signal).then(() => attempt(generation, backoff));
		}
	}

	return () => void attempt(++latestGeneration, new Backoff({ firstMs: 1_000, maxMs: 60_000 }));
}

/**
 * Registers the service `haproxy`, with the tag NAME for each `backend NAME_backend` in HAProxy's configuration. The
 * backend `api_backend` thus makes `api.haproxy.service.consul` resolve to this balancer.
 */
async function register({ file, bind, httpPort: Port }: RoutesConfig, client: Client): Promise<void> {
	const Tags = readFileSync(file, "utf8").match(/(?<=^backend )\S+(?=_backend\s*$)/gm) ?? [];

	const interfaces = Object.values(networkInterfaces()).flat();
	const machineAddress = interfaces.find((each) => each?.family === "IPv4" && !each.internal)?.address ?? "127.0.0.1";
	const Address = bind.find((address) => address !== "0.0.0.0" && address !== "::") ?? machineAddress;

	// One failure is tolerated, because the first check may run before HAProxy is listening.
	const timing = { Interval: "2s", Timeout: "1s", FailuresBeforeCritical: 2, DeregisterCriticalServiceAfter: "1m" };
	const Check = { Name: "HAProxy listens", TCP: hostPort(Address, Port), Status: "passing", ...timing } as const;
	await client.agent.registerService({ ID: `haproxy-${hostname()}`, Name: "haproxy", Tags, Address, Port, Check });
}
