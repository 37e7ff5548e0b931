import type { RuntimeConfig } from "../../../agent/config/index.ts";
import { isClientError } from "../../../client/index.ts";
import type { CommandIo } from "../../command.ts";
import { withClient } from "../../input/client-flags.ts";
import { localAddress } from "./first-start.ts";

/**
 * Passes the join token to an agent that is already running at the address where a new one would listen. This happens
 * while an open cluster is being secured. Returns false if no agent is running there.
 */
export async function joinRunningAgent(token: string, { http }: RuntimeConfig, io: CommandIo): Promise<boolean> {
	const listeners = http.addresses
		.filter((host) => !host.startsWith("unix://"))
		.map((host) => ({ host, port: http.port }));
	const address = localAddress({ http: listeners });

	try {
		await withClient({ "http-addr": address }, io, ({ membership }) => membership.join(token), { startWaitMs: 0 });
	} catch (error) {
		if (isClientError(error, "AGENT_UNREACHABLE")) return false;
		throw error;
	}

	io.stdout(`The agent at ${address} has joined, and continues without a restart.\n`);
	return true;
}
