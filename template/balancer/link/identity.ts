import { generateKeyPairSync } from "node:crypto";
import { createCertificate, keyId } from "../../../lib/x509/index.ts";

/** The certificate by which other balancers recognize a balancer. */
export interface LinkCertificate {
	/** Its common name. The certificate is valid for the names directly below it. */
	readonly name: string;
	readonly certificate: string;
}

export interface LinkIdentity extends LinkCertificate {
	readonly privateKey: string;
}

/**
 * Peers trust exactly this certificate, and only while its machine is a member. The validity period adds no protection,
 * so it is wide enough for any clock.
 */
const validity = { nowMs: Date.UTC(2000, 0), days: 200 * 365 };

/** Creates a key and a self-signed certificate, which cannot sign other certificates and which no agent accepts. */
export function createIdentity(): LinkIdentity {
	const { publicKey, privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
	const name = `${keyId(publicKey).toString("hex", 0, 10)}.link`;
	const certificate = createCertificate(
		{ subject: [["CN", name]], publicKey, dnsNames: [`*.${name}`], usages: ["server", "client"], ...validity },
		privateKey,
	);
	return { name, certificate, privateKey: privateKey.export({ type: "pkcs8", format: "pem" }).toString() };
}
