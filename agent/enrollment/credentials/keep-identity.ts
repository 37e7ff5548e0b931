import { isCausedBy } from "../../../lib/errors.ts";
import type { RuntimeConfig } from "../../config/index.ts";
import type { StateStore } from "../../state/index.ts";
import { changeIdentity, signerAccess, toCaKey } from "../identity/index.ts";
import { followCluster } from "./follow-cluster.ts";
import { renewCertificate } from "./renew-certificate.ts";
import type { RpcTls } from "./rpc-tls.ts";
import { followStage } from "./stages/follow-stage.ts";

type RenewalDependencies = Parameters<typeof renewCertificate>[1];
type FollowDependencies = Parameters<typeof followCluster>[1];

/**
 * Keeps an agent's identity file up to date: its certificate, the CAs that it trusts and, on a server, the key that
 * signs certificates. Returns a function that stops the updates.
 */
export function maintainIdentity(
	config: RuntimeConfig,
	deps: Omit<RenewalDependencies, "onRenewed" | "isClusterInitialized"> &
		Pick<FollowDependencies, "enrollment" | "token"> & {
			/** Only on servers. */
			readonly store: StateStore | undefined;
			/** Makes the agent use the changed identity. */
			readonly onChanged: () => Promise<void>;
			readonly connections: Pick<RpcTls, "whenOldConnectionsClosed" | "plainPeers">;
		},
): () => void {
	if (config.identity === undefined) return () => {};

	const { store, onChanged } = deps;
	const { dataDir } = config;
	const enrollmentState = () => store?.enrollment.get().value;

	/**
	 * Copies the CA's signing key from the state to the identity file, so that a server can renew its own certificate
	 * when no other server responds.
	 */
	async function storeCaKey(): Promise<void> {
		const signer = enrollmentState()?.signer;
		if (signer === undefined) return;

		await changeIdentity(dataDir, (identity) =>
			identity.authorityKey === undefined || identity.authorityKey.sealed === signer.sealedKey
				? identity
				: { ...identity, authorityKey: toCaKey(signer, signerAccess(identity)) },
		);
	}

	const renewal = renewCertificate(config, {
		...deps,
		isClusterInitialized: () => enrollmentState() !== undefined,
		onRenewed: async () => {
			await storeCaKey();
			await onChanged();
			follower.reportAgain();
		},
	});

	const stages = followStage(config.identity, { ...deps, dataDir });
	const follower = followCluster(dataDir, {
		...deps,
		report: stages.report,
		onLost: (error) => {
			// Renew the certificate only if that can help. There are two such cases: the agent missed a stage change while
			// the cluster was being secured, or it was killed during a renewal and its certificate is from a CA that has
			// since been removed.
			if (stages.report().stage !== undefined || isCausedBy(error, "TLS_FAILED")) renewal.reconnect();
		},
		onFollowed: async ({ signerId, spreadMs, stage, routesKeyId }) => {
			renewal.requireSigner(signerId, spreadMs);
			renewal.requireRoutesKey(routesKeyId, spreadMs);
			await storeCaKey();
			await stages.enter(stage);
		},
	});

	return () => {
		follower.stop();
		renewal.stop();
	};
}
