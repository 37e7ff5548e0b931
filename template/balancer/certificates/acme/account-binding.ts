import { createHmac } from "node:crypto";
import { ProviderVariables, secretBytes } from "../../dns/variables.ts";

/**
 * Returns the External Account Binding for a new account (RFC 8555 §7.3.4), or undefined if its environment variables
 * are not set.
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
	const signature = createHmac("sha256", secretBytes(secret, "DISCO_ACME_EAB_HMAC"))
		.update(`${header}.${payload}`)
		.digest("base64url");
	return { protected: header, payload, signature };
}
