import { isIPv4 } from "node:net";
import { DiscoError } from "../errors.ts";
import { quoteShort } from "../text/index.ts";
import { gatewayAddress } from "./bridges.ts";

export const forContainersVariable = "DISCO_FOR_CONTAINERS";

/** The interfaces of the agent that containers reach at Docker's gateway. */
export interface ForContainers {
	readonly gateway: string;
	readonly dns: boolean;
	readonly http: boolean;
}

/** Reads the variable; undefined if it is empty. Error: `OPTION_INVALID`. */
export function readForContainers(env: Readonly<Record<string, string | undefined>>): ForContainers | undefined {
	const names: readonly string[] = env[forContainersVariable]?.toLowerCase().match(/[^\s,"']+/g) ?? [];
	if (names.length === 0) return undefined;

	const unknown = names.find((name) => name !== "dns" && name !== "http");
	if (unknown !== undefined) throw forContainersError(`${quoteShort(unknown)} is unknown; write dns, http or dns,http`);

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
