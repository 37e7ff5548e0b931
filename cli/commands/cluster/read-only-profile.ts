import { existsSync } from "node:fs";
import { readIdentity } from "../../../agent/enrollment/identity/index.ts";
import type { RunningAgent } from "../../../agent/runtime/index.ts";
import { profilePath } from "../../../client/index.ts";
import { errorMessage } from "../../../lib/errors.ts";
import type { CommandIo } from "../../command.ts";
import { writeProfile } from "../profile.ts";
import { localAddress } from "./first-start.ts";

/**
 * Writes a profile after a join, so that the user's commands can show nodes and services. An existing profile is kept.
 * The new profile uses the token of the machine's balancer if there is one, so that `disco routes` works. Otherwise it
 * uses the agent's DNS token, which may only read nodes and services.
 */
export async function saveReadOnlyProfile(running: RunningAgent, dataDir: string, io: CommandIo): Promise<void> {
	const { tokens, authorities, kind } = readIdentity(dataDir) ?? {};
	if (tokens === undefined || tokens.dns === "") return;

	try {
		// Only check that the file exists: a copied profile may belong to root and be unreadable for this user.
		if (existsSync(profilePath(io.env))) return;
		const path = await writeProfile(io.env, {
			address: localAddress(running),
			token: tokens.balancer ?? tokens.dns,
			...(authorities && { authorities }),
		});

		const advice = kind === "server" ? "run: disco login -server" : `copy a server's profile.json to ${path}`;
		io.stdout(
			`\nThis machine belongs to the cluster. Your commands can now show its nodes and services.\nTo manage the cluster from here, ${advice}\n\n`,
		);
	} catch (error) {
		// This is only a warning, because the agent itself does not need the profile.
		io.stderr(`Failed to save a profile: ${errorMessage(error)}. Set CONSUL_HTTP_TOKEN to use disco's commands.\n`);
	}
}
