import { randomBytes } from "node:crypto";
import { type Clock, pause } from "../../../../lib/env/index.ts";
import { DiscoError } from "../../../../lib/errors.ts";
import { requireDataFormat } from "../../../endpoints/index.ts";
import {
	createFirstIdentity,
	createSigner,
	type ExistingCa,
	signerFromExistingCa,
	writeIdentity,
} from "../../identity/index.ts";
import type { EnrollingServer, ReloadableConfig } from "../dependencies.ts";

/** The longest time to wait until the CA has been written to the state. */
const initializationMsMax = 30_000;
const pollMs = 50;

export interface SecureRequest {
	/** The secret of the cluster's first management token. */
	readonly managementToken: string;
	/** An existing CA to use. If undefined, a new CA is created. */
	readonly authority: ExistingCa | undefined;
}

/**
 * Starts securing a cluster that has no CA yet: creates its CA, keys and first tokens, without yet enforcing anything
 * on the agents. Fails with `SECURE_REFUSED`, `SERVERS_OUTDATED`, `AUTHORITY_INVALID` or `CLUSTER_INCOMPLETE`.
 */
export async function secureCluster(
	{ managementToken, authority }: SecureRequest,
	parts: {
		readonly active: ReloadableConfig;
		readonly nodeId: string;
		/** Undefined on a client agent. */
		readonly server: EnrollingServer | undefined;
		readonly clock: Clock;
	},
): Promise<void> {
	const { active, nodeId, server, clock } = parts;
	const { config } = active.current();

	if (server?.engine.leadership === undefined || config.dataDir === "")
		throw secureError("this agent is not a server with a data directory; run the command on a server");

	const { store, leadership } = server.engine;
	if (store.enrollment.get().value !== undefined)
		throw secureError("the cluster already has a CA; run disco cluster secure -next to begin the next stage");
	if (!leadership.isLeader())
		throw secureError(`this server is not the leader; run the command on ${describeLeader(server)}`);
	requireDataFormat(server.cluster.serverPool, 4, "a cluster that becomes secure");

	const otherDatacenters = server.datacenters.names().filter((name) => name !== config.datacenter);
	if (otherDatacenters.length > 0)
		throw secureError(
			`the cluster is connected to other datacenters (${otherDatacenters.join(", ")}), which is not supported`,
		);

	const { certFile, caFile, caFolder } = config.tls.internalRpc;
	const usesTls = certFile !== "" || caFile !== "" || caFolder !== "";
	if (usesTls && authority === undefined)
		throw secureError("the cluster's agents already use TLS; specify their CA with -ca-file and -ca-key-file");

	// If an earlier call was interrupted, the identity already exists, and the agent resumes on its own.
	if (config.identity === undefined) {
		const identity = buildIdentity(config, { managementToken, authority }, { nodeId, nowMs: clock.nowMs() });

		await writeIdentity(config.dataDir, { ...identity, stage: "offered" });
		await active.reload();
	}

	// Reloading with the new identity makes the server write the CA to the state in the background.
	const deadlineMs = clock.monotonicMs() + initializationMsMax;
	while (store.enrollment.get().value === undefined) {
		if (clock.monotonicMs() > deadlineMs)
			throw new DiscoError(
				"CLUSTER_INCOMPLETE",
				"the CA has not been initialized yet; run disco cluster secure to check its progress",
			);
		await pause(pollMs, clock);
	}

	await server.addManagementToken(managementToken);
}

/** Creates this server's identity: its certificate, keys and tokens. It uses the request's CA, or else a new one. */
function buildIdentity(
	{ nodeName, datacenter, dns, advertiseAddress, gossip }: ReturnType<ReloadableConfig["current"]>["config"],
	{ managementToken, authority }: SecureRequest,
	{ nodeId, nowMs }: { readonly nodeId: string; readonly nowMs: number },
): ReturnType<typeof createFirstIdentity> {
	const signer =
		authority === undefined
			? createSigner(`disco ${datacenter}`, { nowMs, servers: {} })
			: signerFromExistingCa(authority);

	return createFirstIdentity({
		datacenter,
		domain: dns.domain,
		node: nodeName,
		nodeId,
		addresses: [advertiseAddress],
		nowMs,
		signer,
		authorities: [signer.certificate],
		founding: { managementToken },
		gossipKey: gossip.key || randomBytes(32).toString("base64"),
	});
}

function describeLeader({ cluster }: EnrollingServer): string {
	const address = cluster.leaderAddress();
	return (
		cluster.servers().find((each) => each.address === address)?.name ?? "the leader (disco operator raft list-peers)"
	);
}

function secureError(why: string): DiscoError {
	return new DiscoError("SECURE_REFUSED", `cannot secure the cluster from this agent: ${why}`);
}
