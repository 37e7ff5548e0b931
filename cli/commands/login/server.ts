import { randomUUID } from "node:crypto";
import { existsSync } from "node:fs";
import { rm, writeFile } from "node:fs/promises";
import { loginProofPath, readIdentity } from "../../../agent/enrollment/identity/index.ts";
import { createClient, type Profile, readProfile } from "../../../client/index.ts";
import { DiscoError } from "../../../lib/errors.ts";
import { describeFileError } from "../../../lib/node/file-reason.ts";
import type { CommandIo } from "../../command.ts";
import { defaultDataDir } from "../cluster/agent-arguments.ts";
import { writeProfile } from "../profile.ts";
import { fetchTokenKind, reportLogin, requireReplaceableProfile } from "./profiles.ts";

/** The agent's data directory in a disco-edge container. */
const edgeDataDir = "/data/agent";

/**
 * Obtains a management token from the server on this machine and stores it in the user's profile, unless the profile
 * already has one.
 */
export async function loginAtServer(
	dataDirOption: string | undefined,
	addressOption: string | undefined,
	io: CommandIo,
): Promise<number> {
	const dir = dataDirOption ?? (existsSync(`${edgeDataDir}/cluster`) ? edgeDataDir : defaultDataDir(io));
	const identity = readIdentity(dir);
	if (identity === undefined)
		throw new DiscoError(
			"ARGUMENT_INVALID",
			`${dir} does not belong to a secure cluster; specify -data-dir, or run disco login -docker if you use disco-edge`,
		);
	if (identity.kind !== "server")
		throw new DiscoError(
			"ARGUMENT_INVALID",
			"this machine is a client and has no management token; log in on a server",
		);

	const { node, tokens, authorities } = identity;
	const existing = readProfile(io.env);
	// The existing profile belongs to this cluster if it trusts one of the cluster's CAs.
	const clusterProfile = existing?.authorities?.some((each) => authorities.includes(each)) ? existing : undefined;

	if (clusterProfile === undefined || (await fetchTokenKind(clusterProfile)) !== "management") {
		const login = `server:${node}`;
		// Only replace a profile from an earlier login on this server, or one with a token that the agent has stored too.
		requireReplaceableProfile(
			io,
			(profile) => profile.login === login || [tokens.dns, tokens.balancer].includes(profile.token),
		);

		const address = addressOption || io.env["CONSUL_HTTP_ADDR"] || existing?.address || "127.0.0.1:8500";
		const token = await requestToken(dir, { address, authorities });
		await writeProfile(io.env, { address, token, authorities, login });
	}
	reportLogin(io);
	return 0;
}

/**
 * Requests a management token. To prove that the user has write access to the agent's data directory, it creates a file
 * with a random name there and sends that name to the agent.
 */
async function requestToken(dir: string, { address, authorities = [] }: Omit<Profile, "token">): Promise<string> {
	const client = createClient({ address, tls: { moreAuthorities: authorities } });
	const proof = randomUUID();
	const path = loginProofPath(dir, proof);
	await writeFile(path, "", { mode: 0o600, flag: "wx" }).catch((error: unknown) => {
		throw new DiscoError(
			"FILE_UNWRITABLE",
			`cannot write to ${dir}: ${describeFileError(error)}; run this as the agent's user`,
		);
	});

	try {
		return (await client.membership.login(proof)).SecretID;
	} finally {
		client.close();
		await rm(path, { force: true });
	}
}
