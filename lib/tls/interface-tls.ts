export type TlsVersion = "TLSv1" | "TLSv1.1" | "TLSv1.2" | "TLSv1.3";

/**
 * The TLS configuration of one interface (HTTPS, RPC, gRPC). Paths point to PEM files, and an empty path means not
 * configured.
 */
export interface InterfaceTls {
	readonly caFile: string;
	/** A directory of CA files. All files in it are read. */
	readonly caFolder: string;
	readonly certFile: string;
	readonly keyFile: string;
	/**
	 * In-memory PEM contents. This certificate and key replace `certFile` and `keyFile`, and these CAs are trusted in
	 * addition to those in the files.
	 */
	readonly texts?: { readonly ca: readonly string[]; readonly cert: string; readonly key: string };
	readonly versionMin: TlsVersion;
	/** Cipher suites for TLS 1.2 and older, by their OpenSSL names. If empty, Node's defaults apply. */
	readonly suites: readonly string[];
	/** Key exchange curves by their OpenSSL names, in order of preference. If absent or empty, Node's defaults apply. */
	readonly curves?: readonly string[];
	/** Clients must present a certificate signed by the CA. */
	readonly verifyIncoming: boolean;
	/** Servers that we connect to must present a certificate signed by the CA. */
	readonly verifyOutgoing: boolean;
}

/**
 * Maps the cipher suites that Consul accepts in its configuration (RFC 5246, RFC 5289, RFC 7905) to their OpenSSL
 * names.
 */
export const tlsSuites: Readonly<Record<string, string>> = Object.fromEntries(
	["ECDSA", "RSA"].flatMap((key) =>
		[
			["AES_128_CBC_SHA", "AES128-SHA"],
			["AES_128_GCM_SHA256", "AES128-GCM-SHA256"],
			["AES_256_CBC_SHA", "AES256-SHA"],
			["AES_256_GCM_SHA384", "AES256-GCM-SHA384"],
			["CHACHA20_POLY1305_SHA256", "CHACHA20-POLY1305"],
		].map(([name, openSslName]) => [`TLS_ECDHE_${key}_WITH_${name}`, `ECDHE-${key}-${openSslName}`]),
	),
);
