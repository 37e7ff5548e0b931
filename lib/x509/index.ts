/** Creates X.509 certificates, because Node can only read them. */
export {
	type Ca,
	createCa,
	createKeyPair,
	exportPublicKey,
	type Subject,
	signCa,
	signCertificate,
} from "./ca.ts";
export { createCertificate, keyId, type NamePart } from "./certificate.ts";
export { renewalId } from "./renewal-id.ts";
export { createSigningRequest, readSigningRequest, type SigningRequest } from "./signing-request.ts";
