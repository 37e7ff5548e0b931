import { createHmac } from "node:crypto";
import { decodeBase64Secret, ProviderVariables } from "../../dns/variables.ts";

/**
 * Returns the External Account Binding (RFC 8555 §7.3.4), a signature with which some CAs link a new ACME account to an
 * existing customer. Returns undefined if its environment variables are not set. `url` is the CA's `newAccount` URL,
 * and `jwk` is the account's public key.
 */
export function accountBinding(
	environment: ProviderVariables["all"],
	url: string | undefined,
	jwk: object,
): object | undefined {
	const variables = new ProviderVariables(environment);
	const [kid, secret] = [variables.get("DISCO_ACME_EAB_KID"), variables.get("DISCO_ACME_EAB_HMAC")];
	if (kid === undefined && secret === undefined) return undefined;
	if (kid === undefined || secret === undefined) throw new Error("set both DISCO_ACME_EAB_KID and DISCO_ACME_EAB_HMAC");

	const [header, payload] = [{ alg: "HS256", kid, url }, jwk].map((each) =>
		Buffer.from(JSON.stringify(each)).toString("base64url"),
	);
	const signature = createHmac("sha256", decodeBase64Secret(secret, "DISCO_ACME_EAB_HMAC"))
		.update(`${header}.${payload}`)
		.digest("base64url");
	return { protected: header, payload, signature };
}
