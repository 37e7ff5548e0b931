/**
 * Encodes the service Meta that marks routes as translated from nginx-proxy, so that a balancer looks for the per-host
 * files that nginx-proxy applied to them. The value has the form `nginx-proxy PATH_HASH [nohttps] [noverify] [hsts]`.
 */

export interface NginxProxyMarks {
	/** The SHA-1 hash of `VIRTUAL_PATH`, which nginx-proxy uses in file names. */
	readonly pathHash: string;
	/** `HTTPS_METHOD=nohttps`: a certificate for the host does not turn on HTTPS. */
	readonly ignoresCertificates: boolean;
	/** `ssl_verify_client=off`: a CA file for the host does not make client certificates mandatory. */
	readonly ignoresClientCas: boolean;
	/** The container does not set `HSTS`, so nginx-proxy sent its default header. */
	readonly hasDefaultHsts: boolean;
}

const metaKey = "translated_from";

export function encodeNginxProxyMeta(marks: NginxProxyMarks): Readonly<Record<string, string>> {
	const words = [...(marks.ignoresCertificates ? ["nohttps"] : []), ...(marks.ignoresClientCas ? ["noverify"] : [])];
	if (marks.hasDefaultHsts) words.push("hsts");
	return { [metaKey]: ["nginx-proxy", marks.pathHash, ...words].join(" ") };
}

/** Parses the marks. Returns undefined if the routes in this Meta do not come from nginx-proxy. */
export function parseNginxProxyMeta(meta: Readonly<Record<string, string>>): NginxProxyMarks | undefined {
	const [first, pathHash = "", ...words] = meta[metaKey]?.split(" ") ?? [];
	if (first !== "nginx-proxy") return undefined;
	return {
		pathHash,
		ignoresCertificates: words.includes("nohttps"),
		ignoresClientCas: words.includes("noverify"),
		hasDefaultHsts: words.includes("hsts"),
	};
}
