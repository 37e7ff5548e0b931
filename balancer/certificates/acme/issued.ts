import { createPrivateKey } from "node:crypto";
import { errorMessage } from "../../../lib/errors.ts";
import { renewalId } from "../../../lib/x509/index.ts";
import { certificateNames, checkedPem } from "../pair.ts";
import { parsePemFile } from "../pem-file.ts";
import { namesIn } from "../subjects.ts";
import { AcmeError, type IssuedCertificate } from "./ca.ts";

/**
 * Parses a PEM text with a chain and its key, and checks that it covers the host and that the proxy can load it. Error:
 * `AcmeError`.
 */
export function parseIssuedCertificate(host: string, text: string): IssuedCertificate {
	try {
		const { certificates } = parsePemFile(Buffer.from(text));
		const [leaf] = certificates;
		if (leaf === undefined || !namesIn(host).every((name) => certificateNames(leaf).includes(name)))
			throw new Error(`it is not a certificate for ${host}`);

		return {
			pem: checkedPem(certificates, createPrivateKey(text)),
			notBeforeMs: Date.parse(leaf.validFrom),
			notAfterMs: Date.parse(leaf.validTo),
			renewalId: renewalId(leaf.raw),
		};
	} catch (error) {
		throw new AcmeError("host", `cannot use the certificate that the CA issued: ${errorMessage(error)}`);
	}
}
