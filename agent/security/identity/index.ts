/** Joining a cluster created by `disco cluster init`, and the identity that each of its agents stores. */

export {
	readIncarnation,
	incarnationTag,
	incarnationTags,
	type TaggedMember,
	withoutOtherIncarnations,
} from "../../../lib/api/incarnation.ts";
export {
	type Applicant,
	askToJoin,
	askToRenew,
	caHash,
	clockHint,
	createAgentKey,
} from "./ask-to-join.ts";
export { type FirstServer, firstIdentity, type GivenCa, givenSigner } from "./first-identity.ts";
export { type IncarnationChoice, followIncarnations, type IncarnationFollower } from "./follow-incarnations.ts";
export {
	type CaKey,
	changeIdentity,
	type Founding,
	type Identity,
	type IdentityTokens,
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
	isSigned,
	type JoinRequest,
	type JoinResponse,
	joinProtocol,
	provenAddresses,
	requestBytesMax,
} from "./messages.ts";
export { datacenterEntry, datacenterOfEntry, invalidNodeNameMessage } from "./names.ts";
export { forgetNewAgent, loadOrCreateNewAgent } from "./new-agent.ts";
export { routesKeyAbility, routesKeyId, unsealRoutesKey } from "./routes-key.ts";
export { createSealKey, seal, sealFor } from "./seal.ts";
export {
	type CertifiedAgent,
	caId,
	toCaKey,
	signAgentCertificate,
	createSigner,
	signDatacenterCertificate,
	parseDatacenterId,
	datacenterSigner,
	unsealSigner,
	ownSigner,
	type Signer,
	type SignerAccess,
	unlockSealKey,
	signerAccess,
	findSignerId,
} from "./signer.ts";
