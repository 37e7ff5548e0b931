import { existsSync } from "node:fs";
import type { RunningAgent } from "../../../agent/runtime/index.ts";
import { readIdentity } from "../../../agent/security/identity/index.ts";
import { profilePath } from "../../../client/index.ts";
import { errorMessage } from "../../../lib/errors.ts";
import type { CommandIo } from "../../command.ts";
import { writeProfile } from "../profile.ts";
import { localAddress } from "./first-start.ts";

/**
 * Lets the user of an agent that has joined a cluster run commands that show nodes and services, unless this user has a profile already. The
 * token is that of the agent's DNS server, which may only read these, or that of the machine's balancer, so that `disco routes` works.
 */
export async function keepReadingProfile(running: RunningAgent, dataDir: string, io: CommandIo): Promise<void> {
	const { tokens, authorities, kind } = readIdentity(dataDir) ?? {};
	if (tokens === undefined || tokens.dns === "") return;
	try {
		// A copied profile may belong to root, so that this user cannot read it.
		if (existsSync(profilePath(io.env))) return;
		const path = await writeProfile(io.env, {
			address: localAddress(running),
			token: tokens.balancer ?? tokens.dns,
			...(authorities && { authorities }),
		});
		const advice = kind === "server" ? "run: disco login -server" : `copy a server's profile.json to ${path}`;
		io.stdout(
			`\nThis machine belongs to the cluster. Commands of this user show its nodes and services.\nTo manage the cluster from here, ${advice}\n\n`,
		);
	} catch (error) {
		// The agent itself does not need it.
		io.stderr(`Commands of this user need CONSUL_HTTP_TOKEN: ${errorMessage(error)}\n`);
	}
}
