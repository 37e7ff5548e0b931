import { type KeyObject, X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import { errorMessage } from "../../../lib/errors.ts";
import { createCertificate } from "../../../lib/x509/index.ts";
import { type GoValue, goFunc, stringType, structType } from "../../gotmpl/index.ts";
import type { FunctionContext, FunctionFamily } from "../context.ts";
import { stringValue, typeName } from "../values.ts";
import { derivePublicKey, exportPrivateKeyPem, newCertificateKey, parsePrivateKeyPem } from "./private-keys.ts";

/** A certificate and its private key in PEM. */
interface CertificatePair {
	readonly Cert: string;
	readonly Key: string;
}

const types = { "sprig.certificate": structType("sprig.certificate", { Cert: stringType, Key: stringType }) };
type List = readonly GoValue[] | undefined;

/**
 * Returns the functions that generate server and client certificates, and the CAs that sign them. Each call generates a
 * new certificate.
 */
export function sprigCertificateFunctions({ nowMs }: FunctionContext): FunctionFamily {
	const certificateFunction = (parameters: string, call: (...raw: never[]) => CertificatePair) =>
		goFunc(`func(${parameters}) (sprig.certificate, error)`, call, types);

	function createCa(name: string, days: number, key: KeyObject): CertificatePair {
		const publicKey = derivePublicKey(key);
		const usages = ["server", "client"] as const;
		const content = { publicKey, days, nowMs: nowMs(), usages };

		return {
			Cert: createCertificate({ ...content, subject: [["CN", name]], caConstraints: { permittedDomains: [] } }, key),
			Key: exportPrivateKeyPem(key),
		};
	}

	function createLeaf(
		name: string,
		addresses: List,
		names: List,
		days: number,
		key: KeyObject,
		signer?: CertificatePair,
	): CertificatePair {
		const issuer = signer === undefined ? undefined : parseIssuer(signer);
		const publicKey = derivePublicKey(key);
		const content = {
			subject: [["CN", name]] as const,
			publicKey,
			days,
			nowMs: nowMs(),
			dnsNames: dnsNames(names),
			ipAddresses: parseIpAddresses(addresses),
			usages: ["server", "client"] as const,
			...(issuer === undefined ? {} : { issuer: issuer.certificate }),
		};

		return { Cert: createCertificate(content, issuer?.key ?? key), Key: exportPrivateKeyPem(key) };
	}

	return {
		buildCustomCert: certificateFunction("string, string", customCertificate),
		genCA: certificateFunction("string, int", (name: string, days: number) =>
			createCa(name, days, newCertificateKey()),
		),
		genCAWithKey: certificateFunction("string, int, string", (name: string, days: number, key: string) =>
			createCa(name, days, parseKeyArgument(key)),
		),
		genSelfSignedCert: certificateFunction(
			"string, []any, []any, int",
			(name: string, ips: List, names: List, days: number) => createLeaf(name, ips, names, days, newCertificateKey()),
		),
		genSelfSignedCertWithKey: certificateFunction(
			"string, []any, []any, int, string",
			(name: string, ips: List, names: List, days: number, key: string) =>
				createLeaf(name, ips, names, days, parseKeyArgument(key)),
		),
		genSignedCert: certificateFunction(
			"string, []any, []any, int, sprig.certificate",
			(name: string, ips: List, names: List, days: number, ca: CertificatePair) =>
				createLeaf(name, ips, names, days, newCertificateKey(), ca),
		),
		genSignedCertWithKey: certificateFunction(
			"string, []any, []any, int, sprig.certificate, string",
			(name: string, ips: List, names: List, days: number, ca: CertificatePair, key: string) =>
				createLeaf(name, ips, names, days, parseKeyArgument(key), ca),
		),
	};
}

function parseKeyArgument(pem: string): KeyObject {
	return withErrorPrefix("parsing private key", () => parsePrivateKeyPem(pem));
}

function parseIssuer({ Cert, Key }: CertificatePair) {
	if (!Cert.includes("-----BEGIN ")) throw new Error("unable to decode certificate");
	return {
		certificate: withErrorPrefix("error parsing certificate", () => new X509Certificate(Cert)),
		key: withErrorPrefix("error parsing private key", () => parsePrivateKeyPem(Key)),
	};
}

/** Validates and returns an existing certificate and key. Both are passed as base64-encoded PEM. */
function customCertificate(encodedCertificate: string, encodedKey: string): CertificatePair {
	const Cert = decodeBase64Pem(encodedCertificate, "certificate");
	const Key = decodeBase64Pem(encodedKey, "private key");

	parseIssuer({ Cert, Key });
	return { Cert, Key };
}

function decodeBase64Pem(encoded: string, what: string): string {
	const plain = encoded.replaceAll(/[\r\n]/g, "");
	if (!/^[A-Za-z0-9+/]*={0,2}$/.test(plain) || plain.length % 4 !== 0) {
		throw new Error(`unable to decode base64 ${what}`);
	}

	return Buffer.from(plain, "base64").toString("utf8");
}

function parseIpAddresses(list: List): readonly string[] {
	return (list ?? []).map((address) => {
		const text = stringValue(address);
		if (text === undefined) throw new Error(`error parsing ip: a ${typeName(address)} is not a string`);
		if (isIP(text) === 0) throw new Error(`error parsing ip: ${text}`);
		return text;
	});
}

function dnsNames(list: List): readonly string[] {
	return (list ?? []).map((name) => {
		const text = stringValue(name);
		if (text === undefined) {
			throw new Error(`error processing alternate dns name: a ${typeName(name)} is not a string`);
		}
		return text;
	});
}

function withErrorPrefix<T>(what: string, run: () => T): T {
	try {
		return run();
	} catch (error) {
		throw new Error(`${what}: ${errorMessage(error)}`);
	}
}
