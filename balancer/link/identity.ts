import { generateKeyPairSync } from "node:crypto";
import { createCertificate, keyId } from "../../lib/x509/index.ts";

/** The certificate with which a balancer identifies itself on the mTLS link to other balancers. */
export interface LinkCertificate {
	/**
	 * The certificate's common name, such as `1a2b.link`. The certificate is valid for `*.NAME`, so that the first label
	 * of the SNI name can select an instance.
	 */
	readonly name: string;
	readonly certificate: string;
}

export interface LinkIdentity extends LinkCertificate {
	readonly privateKey: string;
}

/**
 * The validity period runs from the year 2000 for 200 years, so that a wrong clock cannot break the link. A shorter
 * period would add no protection, because peers trust exactly this certificate, and only while its machine is a cluster
 * member.
 */
const validity = { nowMs: Date.UTC(2000, 0), days: 200 * 365 };

/**
 * Creates a key and a self-signed certificate. The certificate cannot sign others, and no agent accepts it, so it is
 * useful only for the link.
 */
export function createIdentity(): LinkIdentity {
	const { publicKey, privateKey } = generateKeyPairSync("ec", { namedCurve: "P-256" });
	const name = `${keyId(publicKey).toString("hex", 0, 10)}.link`;
	const certificate = createCertificate(
		{ subject: [["CN", name]], publicKey, dnsNames: [`*.${name}`], usages: ["server", "client"], ...validity },
		privateKey,
	);
	return { name, certificate, privateKey: privateKey.export({ type: "pkcs8", format: "pem" }).toString() };
}
