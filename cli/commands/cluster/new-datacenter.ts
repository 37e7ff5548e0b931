import { X509Certificate } from "node:crypto";
import type { RuntimeConfig } from "../../../agent/config/index.ts";
import {
	changeIdentity,
	datacenterEntry,
	datacenterSigner,
	type Identity,
	type JoinToken,
	loadOrCreateNewAgent,
	readIdentity,
	requestJoin,
} from "../../../agent/enrollment/identity/index.ts";
import type { RunningAgent } from "../../../agent/runtime/index.ts";
import { createClient } from "../../../client/index.ts";
import { DiscoError, errorMessage } from "../../../lib/errors.ts";
import type { CommandIo } from "../../command.ts";
import { createFirstServerIdentity } from "./first-server.ts";
import { addServersAdvice, formatJoinInstructions, localAddress, retryUntilInitialized } from "./first-start.ts";

/**
 * Creates the CA of a new datacenter, has the primary datacenter sign it, and returns the identity of the first server.
 * The CA's private key never leaves this machine.
 */
export async function createDatacenterIdentity(token: JoinToken, config: RuntimeConfig): Promise<Identity> {
	const { nodeId, privateKey } = await loadOrCreateNewAgent(config.dataDir, "", "datacenter");
	const node = datacenterEntry(token.newDatacenter ?? "");
	const admission = await requestJoin(token, { node, nodeId, privateKey });

	const { datacenter, domain, authorities, certificate, gossipKey, primary, tokens } = admission;

	// Older servers respond as if they admitted an ordinary agent, without a CA certificate or a replication token.
	if (!new X509Certificate(certificate).ca || primary === undefined || tokens?.replication === undefined)
		throw new DiscoError(
			"SERVERS_OUTDATED",
			`the servers of ${token.datacenter} cannot admit datacenters; update disco on all of them`,
		);

	return createFirstServerIdentity(config, {
		datacenter,
		domain,
		authorities,
		gossipKey,
		primary,
		replication: tokens.replication,
		signer: datacenterSigner(certificate, privateKey.export({ type: "pkcs8", format: "pem" }).toString()),
		founding: { managementToken: "" },
	});
}

/**
 * On the first server of a new datacenter, prints how other machines join it. Does nothing on other agents, or after
 * the first start. The datacenter rejects all requests until it has replicated the primary's tokens, so this waits for
 * them and prints an error if they do not arrive.
 */
export async function completeDatacenter(running: RunningAgent, dataDir: string, io: CommandIo): Promise<void> {
	const { datacenter, primary, tokens, founding } = readIdentity(dataDir) ?? {};
	if (primary === undefined || founding === undefined) return;

	const client = createClient({ address: localAddress(running), token: tokens?.replication ?? "" });
	try {
		await retryUntilInitialized(() => client.membership.joinTokens());
		const lines = [
			`Datacenter ${datacenter} is ready. The tokens of ${primary.datacenter} work here, too.`,
			...(await formatJoinInstructions(client, io.columns !== undefined)),
			addServersAdvice,
		];
		io.stdout(`\n${lines.join("\n")}\n\n`);

		// This comes last, so that the lines are printed again if the command is killed before this point.
		await changeIdentity(dataDir, ({ founding: _, ...founded }) => founded);
	} catch (error) {
		io.stderr(
			`Datacenter ${datacenter} has no tokens yet, because it has not reached ${primary.datacenter}: ${errorMessage(error)}. The server keeps trying. Servers of different datacenters need ports 8300 (TCP) and 8302 (TCP and UDP).\n`,
		);
	} finally {
		client.close();
	}
}
