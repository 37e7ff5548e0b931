import { createSecureContext } from "node:tls";
import { DiscoError } from "../../lib/errors.ts";
import { type InterfaceTls, type TlsVersion, tlsSuites } from "../../lib/tls/index.ts";
import type { Fragment } from "./keys.ts";

/** The TLS settings for HTTPS, gRPC and internal RPC, each with `tls.defaults` applied. */
export interface TlsConfig {
	readonly https: InterfaceTls;
	readonly grpc: InterfaceTls;
	/** For connections between agents. */
	readonly internalRpc: InterfaceTls & { readonly verifyServerHostname: boolean };
}

type TlsBlock = NonNullable<NonNullable<Fragment["tls"]>["https"]>;

const versions: Readonly<Record<string, TlsVersion>> = {
	TLS_AUTO: "TLSv1.2",
	TLSv1_0: "TLSv1",
	TLSv1_1: "TLSv1.1",
	TLSv1_2: "TLSv1.2",
	TLSv1_3: "TLSv1.3",
};

/** Maps the values of the older top-level `tls_min_version` key to their current spellings. */
export const olderTlsVersions: Readonly<Record<string, string>> = {
	tls10: "TLSv1_0",
	tls11: "TLSv1_1",
	tls12: "TLSv1_2",
	tls13: "TLSv1_3",
};

/**
 * Returns the TLS settings. Does not read the files, but checks that the necessary ones are configured, as Consul does.
 * Fails with `CONFIG_INVALID`.
 */
export function tlsConfig(configured: Fragment, warn: (text: string) => void): TlsConfig {
	const { defaults = {}, https = {}, grpc = {}, internal_rpc: internalRpc = {} } = configured.tls ?? {};

	for (const [name, { tls_ecdh_curves: curves = [] }] of Object.entries({
		defaults,
		https,
		grpc,
		internal_rpc: internalRpc,
	})) {
		const unknown = curves.filter((curve) => findOpenSslCurve(curve) === undefined);
		if (unknown.length > 0) {
			warn(
				`tls.${name}.tls_ecdh_curves: ignoring curves that this version of Node does not support (${unknown.join(", ")})`,
			);
		}
	}

	for (const [name, block] of Object.entries({ https, grpc })) {
		if (block.verify_server_hostname === true) {
			throw invalid(`tls.${name}.verify_server_hostname works only in tls.internal_rpc; move it there`);
		}
	}
	if (grpc.verify_outgoing === true) {
		throw invalid("tls.grpc.verify_outgoing has no effect, because agents do not connect over gRPC; remove it");
	}

	// Since Consul 1.17 this key may be set in `tls.defaults`. Even there, it applies only to connections between agents.
	const verifyServerHostname = internalRpc.verify_server_hostname ?? defaults.verify_server_hostname ?? false;
	const rpc = interfaceTls("internal_rpc", internalRpc, defaults);
	// With `auto_encrypt`, the agent gets its certificate from the servers, so no certificate files are required.
	const usesAutoEncrypt = configured.auto_encrypt?.tls === true;
	const validate = (name: string, tls: InterfaceTls) => requireFiles(name, tls, usesAutoEncrypt);

	return {
		https: validate("https", interfaceTls("https", https, defaults)),
		grpc: validate("grpc", { ...interfaceTls("grpc", grpc, defaults), verifyOutgoing: false }),
		// Verifying the server's host name implies verifying its certificate.
		internalRpc: {
			...validate("internal_rpc", { ...rpc, verifyOutgoing: rpc.verifyOutgoing || verifyServerHostname }),
			verifyServerHostname,
		},
	};
}

/** Returns the settings of the block `tls.NAME`, with `tls.defaults` filling in the keys that it leaves out. */
function interfaceTls(name: string, overrides: TlsBlock, defaults: TlsBlock): InterfaceTls {
	const configured = { ...defaults, ...overrides };
	/** Returns the full name of a key, including the block in which the user set it. */
	const fullKey = (key: keyof TlsBlock) =>
		`tls.${overrides[key] === undefined && defaults[key] !== undefined ? "defaults" : name}.${key}`;

	const version = configured.tls_min_version || "TLSv1_2";
	const versionMin = Object.hasOwn(versions, version) ? versions[version] : undefined;
	if (versionMin === undefined) {
		throw invalid(
			`${fullKey("tls_min_version")}: invalid value "${version}"; expected one of ${Object.keys(versions).join(", ")}`,
		);
	}

	const suites = (configured.tls_cipher_suites ?? "")
		.split(",")
		.map((suite) => suite.trim())
		.filter((suite) => suite !== "");
	if (suites.length > 0 && versionMin === "TLSv1.3") {
		throw invalid(
			`${fullKey("tls_cipher_suites")}: cannot be set together with tls_min_version = "TLSv1_3"; remove the cipher suites`,
		);
	}

	return {
		caFile: configured.ca_file ?? "",
		caFolder: configured.ca_path ?? "",
		certFile: configured.cert_file ?? "",
		keyFile: configured.key_file ?? "",
		versionMin,
		suites: suites.map((suite) => {
			const openSslName = Object.hasOwn(tlsSuites, suite) ? tlsSuites[suite] : undefined;
			if (openSslName !== undefined) return openSslName;
			throw invalid(
				`${fullKey("tls_cipher_suites")}: invalid value "${suite}"; expected one of ${Object.keys(tlsSuites).join(", ")}; separate multiple suites with commas`,
			);
		}),
		curves: (configured.tls_ecdh_curves ?? []).flatMap((curve) => findOpenSslCurve(curve) ?? []),
		verifyIncoming: configured.verify_incoming ?? false,
		verifyOutgoing: configured.verify_outgoing ?? false,
	};
}

/** Maps the curve names used by Go and by the standards (in lower case, without hyphens) to OpenSSL's names. */
const curves: Readonly<Record<string, string>> = {
	curvep256: "P-256",
	curvep384: "P-384",
	curvep521: "P-521",
	p256: "P-256",
	p384: "P-384",
	p521: "P-521",
	secp256r1: "P-256",
	secp384r1: "P-384",
	secp521r1: "P-521",
	x25519: "X25519",
	x25519mlkem768: "X25519MLKEM768",
};

/**
 * Returns OpenSSL's name for a curve, or undefined if the name is unknown or Node's OpenSSL does not support the curve.
 */
function findOpenSslCurve(configured: string): string | undefined {
	const key = configured.toLowerCase().replaceAll("-", "");
	const name = Object.hasOwn(curves, key) ? curves[key] : undefined;
	if (name === undefined) return undefined;

	try {
		createSecureContext({ ca: [], ecdhCurve: name });
		return name;
	} catch {
		return undefined;
	}
}

/**
 * Checks that the CA and certificate files that the `verify_*` settings need are configured. Returns `tls` unchanged.
 */
function requireFiles(name: string, tls: InterfaceTls, usesAutoEncrypt: boolean): InterfaceTls {
	const hasCa = tls.caFile !== "" || tls.caFolder !== "";
	for (const [key, isOn] of [
		["verify_incoming", tls.verifyIncoming],
		["verify_outgoing", tls.verifyOutgoing],
	] as const) {
		if (isOn && !hasCa) {
			throw invalid(`tls.${name}.${key}: certificates cannot be verified without a CA; set ca_file or ca_path`);
		}
	}

	if (tls.verifyIncoming && !usesAutoEncrypt && (tls.certFile === "" || tls.keyFile === "")) {
		throw invalid(`tls.${name}.verify_incoming: the agent needs a certificate; set cert_file and key_file`);
	}
	return tls;
}

function invalid(text: string): DiscoError {
	return new DiscoError("CONFIG_INVALID", text);
}
