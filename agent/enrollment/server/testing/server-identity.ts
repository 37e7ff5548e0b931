import { exportPublicKey } from "../../../../lib/x509/index.ts";
import type { AdmissionRecord } from "../../../state/index.ts";
import { caId, createAgentKey, type Signer, unlockSealKey } from "../../identity/index.ts";
import type { EnrollmentSettings } from "../enrollment.ts";
import { privateKeyPem } from "./secure-cluster.ts";

/** The parts of a server's identity file that unlock the CA and the secret keys. It outlives a simulated crash. */
export class ServerIdentity {
	readonly nodeId: string;
	readonly #privateKey: string;
	#signer: Signer & { readonly sealKey: string };

	constructor(
		nodeId: string,
		signer: Signer & { readonly sealKey: string },
		privateKey = privateKeyPem(createAgentKey()),
	) {
		this.nodeId = nodeId;
		this.#signer = signer;
		this.#privateKey = privateKey;
	}

	/** The server's record. Its certificate has expired, so that a rotation does not wait for a renewal. */
	admission(): AdmissionRecord {
		const publicKey = exportPublicKey(this.#privateKey);
		const times = { admittedMs: 0, expiresMs: 0 };
		const names = { nodeId: this.nodeId, node: this.nodeId, tokenId: "" };
		return {
			...names,
			...times,
			kind: "server",
			publicKey,
			keyHash: caId(publicKey),
			accessorIds: [],
			isRemoved: false,
		};
	}

	/** Stores the state's signer, as a running server does soon after a rotation. */
	update(signer: Signer): void {
		this.#signer = { ...signer, sealKeys: {}, sealKey: unlockSealKey(signer, this.settings.signerAccess()) };
	}

	copy(): ServerIdentity {
		return new ServerIdentity(this.nodeId, this.#signer, this.#privateKey);
	}

	readonly settings: EnrollmentSettings = {
		signerAccess: () => ({ nodeId: this.nodeId, privateKey: this.#privateKey, sealKey: this.#signer.sealKey }),
		storedSigner: () => this.#signer,
		servers: () => [],
		joinAddresses: () => [],
		gossipKey: async () => "",
		agents: () => [],
		createGossipKey: async () => Uint8Array.of(),
		gossipKeyWithReference: () => undefined,
		agentsWithoutGossipKey: async () => new Set(),
		datacenterLinks: { wanAddresses: () => ({ join: [], servers: [] }), primary: () => undefined },
	};
}
