/**
 * Implements joining a cluster created by `disco cluster init`, and the identity file that each of its agents stores.
 */

export {
	incarnationTag,
	incarnationTags,
	readIncarnation,
	type TaggedMember,
	withoutOtherIncarnations,
} from "../../../protocol/api/incarnation.ts";
export { createFirstIdentity, type ExistingCa, type FirstServer, signerFromExistingCa } from "./first-identity.ts";
export { followIncarnations, type IncarnationChoice, type IncarnationFollower } from "./follow-incarnations.ts";
export {
	type CaKey,
	changeIdentity,
	type Founding,
	type Identity,
	type IdentityTokens,
	identityPath,
	type PrimaryDatacenter,
	parseIdentity,
	readIdentity,
	routesKeyPath,
	type Tool,
	toolName,
	tools,
	toolTokenPath,
	writeIdentity,
} from "./identity.ts";
export {
	type Applicant,
	askToRenew,
	caHash,
	clockHint,
	createAgentKey,
	requestJoin,
} from "./join-request.ts";
export { decodeJoinToken, encodeJoinToken, type JoinToken } from "./join-token.ts";
export { joinedIdentity } from "./joined-identity.ts";
export { loginProofPath, loginTokenDescription } from "./login-proof.ts";
export {
	type Admission,
	addressProof,
	type BoundJoinRequest,
	bindingBytes,
	bindingLabel,
	decodeBoundJoinRequest,
	decodeJoinRequest,
	hasValidSignature,
	type JoinRequest,
	type JoinResponse,
	joinProtocol,
	provenAddresses,
	requestBytesMax,
} from "./messages.ts";
export { datacenterEntry, invalidNodeNameMessage, parseCertifiedNodeId, parseDatacenterEntry } from "./names.ts";
export { forgetNewAgent, loadOrCreateNewAgent } from "./new-agent.ts";
export { routesKeyId, unsealRoutesKey } from "./routes-key.ts";
export { createSealKey, seal, sealFor } from "./seal.ts";
export {
	type CertifiedAgent,
	caId,
	createSigner,
	datacenterSigner,
	findSignerId,
	parseDatacenterId,
	type Signer,
	type SignerAccess,
	signAgentCertificate,
	signDatacenterCertificate,
	signerAccess,
	signerFromIdentity,
	toCaKey,
	unlockSealKey,
	unsealSigner,
} from "./signer.ts";
export { inheritValueKeys, unlockValueKeys } from "./value-keys.ts";
