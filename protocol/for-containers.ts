import { isIPv4 } from "node:net";
import { DiscoError } from "../lib/errors.ts";
import { gatewayAddress } from "../lib/node/bridges.ts";
import { quoteShort } from "../lib/text/index.ts";

export const forContainersVariable = "DISCO_FOR_CONTAINERS";

/** Specifies which of the agent's APIs (DNS and HTTP) containers can reach at Docker's gateway address. */
export interface ForContainers {
	readonly gateway: string;
	readonly dns: boolean;
	readonly http: boolean;
}

/** Parses `DISCO_FOR_CONTAINERS`, such as `dns,http`. Returns undefined if it is empty. Fails with `OPTION_INVALID`. */
export function readForContainers(env: Readonly<Record<string, string | undefined>>): ForContainers | undefined {
	const names: readonly string[] = env[forContainersVariable]?.toLowerCase().match(/[^\s,"']+/g) ?? [];
	if (names.length === 0) return undefined;

	const unknown = names.find((name) => name !== "dns" && name !== "http");
	if (unknown !== undefined) throw forContainersError(`${quoteShort(unknown)} is unknown; use dns, http or dns,http`);

	const gateway = env["DISCO_GATEWAY"] || gatewayAddress();
	if (gateway === undefined || !isIPv4(gateway))
		throw forContainersError(
			"Docker's gateway was not found; use --network host, or set DISCO_GATEWAY to its IPv4 address",
		);
	return { gateway, dns: names.includes("dns"), http: names.includes("http") };
}

export function forContainersError(problem: string): DiscoError {
	return new DiscoError("OPTION_INVALID", `${forContainersVariable}: ${problem}`);
}
