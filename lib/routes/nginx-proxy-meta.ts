/** The Meta that marks routes as translated from nginx-proxy, so that a balancer looks for the files that nginx-proxy applied to them. */

export interface NginxProxyMarks {
	/** The SHA-1 of `VIRTUAL_PATH`, which is part of the names of files. */
	readonly pathHash: string;
	/** `HTTPS_METHOD=nohttps`: a certificate for the host does not turn on HTTPS. */
	readonly ignoresCertificates: boolean;
	/** `ssl_verify_client=off`: an authority for the host does not demand client certificates. */
	readonly ignoresAuthorities: boolean;
	/** The container has no `HSTS`, so nginx-proxy sent its default. */
	readonly hasDefaultHsts: boolean;
}

const key = "translated_from";

export function nginxProxyMeta(marks: NginxProxyMarks): Readonly<Record<string, string>> {
	const words = [...(marks.ignoresCertificates ? ["nohttps"] : []), ...(marks.ignoresAuthorities ? ["noverify"] : [])];
	if (marks.hasDefaultHsts) words.push("hsts");
	return { [key]: ["nginx-proxy", marks.pathHash, ...words].join(" ") };
}

/** Returns undefined if the routes of this Meta do not come from nginx-proxy. */
export function nginxProxyMarks(meta: Readonly<Record<string, string>>): NginxProxyMarks | undefined {
	const [first, pathHash = "", ...words] = meta[key]?.split(" ") ?? [];
	if (first !== "nginx-proxy") return undefined;
	return {
		pathHash,
		ignoresCertificates: words.includes("nohttps"),
		ignoresAuthorities: words.includes("noverify"),
		hasDefaultHsts: words.includes("hsts"),
	};
}
