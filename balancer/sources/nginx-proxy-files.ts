import { readdirSync, statSync } from "node:fs";
import { dirname, join, resolve } from "node:path";
import { errorCode, errorMessage } from "../../lib/errors.ts";
import type { RouteAddress } from "../../protocol/routes/index.ts";
import { type NginxProxyMarks, parseNginxProxyMeta } from "../../protocol/routes/nginx-proxy-meta.ts";
import { type Claim, withWarning } from "../routes/labels.ts";

const defaultDir = "/etc/nginx";
const entriesMax = 10_000;

/**
 * The files in nginx-proxy's directories. nginx-proxy protected a host if a file with the host's name existed, so the
 * balancer checks for such files to avoid serving that host without protection. Only their names are read.
 */
export interface NginxProxyFiles {
	/** The file paths, keyed by lowercase names such as `htpasswd/shop.example.com`. */
	readonly paths: Readonly<Record<string, string>>;
	/** Whether `htpasswd` or `vhost.d` exists. */
	readonly hasDirs: boolean;
	/** The reason why an existing directory cannot be listed. */
	readonly problem: string | undefined;
}

/**
 * Returns the kinds and paths of nginx-proxy's directories `certs`, `htpasswd` and `vhost.d`. They are at their default
 * location, or next to the `-certificates` directory, which counts as `certs`.
 */
export function nginxProxyDirs(certificatesDir: string | undefined): readonly (readonly [string, string])[] {
	const configured = certificatesDir === undefined ? [] : [resolve(certificatesDir)];
	return [join(defaultDir, "certs"), ...configured].flatMap((certs) => [
		["certs", certs] as const,
		...["htpasswd", "vhost.d"].map((kind) => [kind, join(dirname(certs), kind)] as const),
	]);
}

/** Lists the files in nginx-proxy's directories. */
export function listNginxProxyFiles(certificatesDir: string | undefined): NginxProxyFiles {
	const paths: Record<string, string> = {};
	let hasDirs = false;
	let problem: string | undefined;
	for (const [kind, dir] of nginxProxyDirs(certificatesDir)) {
		try {
			// Most machines lack these directories, and an exception at each poll is expensive.
			if (statSync(dir, { throwIfNoEntry: false }) === undefined) continue;

			const names = readdirSync(dir);
			if (names.length > entriesMax) throw new Error(`it has more than ${entriesMax} entries`);
			for (const name of names) paths[`${kind}/${name.toLowerCase()}`] = join(dir, name);
			hasDirs ||= kind !== "certs";
		} catch (error) {
			if (errorCode(error) === "ENOENT" || errorCode(error) === "ENOTDIR") continue;
			problem = `failed to list ${dir}, whose files may protect this host: ${errorMessage(error)}`;
		}
	}

	return { paths, hasDirs, problem };
}

/**
 * Disables a claim that was translated from nginx-proxy if one of nginx-proxy's files protected its address. For other
 * differences from nginx-proxy, it adds a warning.
 */
export function withNginxProxyFiles(claim: Claim, files: NginxProxyFiles): Claim {
	const { instance, address } = claim;
	if (address === undefined || claim.problem !== undefined) return claim;

	const { host, scheme } = address;
	// The marks are the nginx-proxy settings that the registrator has recorded. Without them, the claim is not from
	// nginx-proxy.
	const marks = parseNginxProxyMeta(instance.Meta);
	if (marks === undefined) {
		// In nginx-proxy, `HOST.ca.crt` required client certificates. Here it only causes a warning, because other tools
		// use the same file name for a certificate chain.
		const file = scheme === "https" ? files.paths[`certs/${host}.ca.crt`] : undefined;
		return file ? withWarning(claim, `${file} does not make the balancer require client certificates`) : claim;
	}

	const problem = files.problem ?? findLostProtection(claim, address, marks, files);
	if (problem !== undefined) return { ...claim, problem };

	const certificate = findCertificate(host, marks, files);
	const hasHttps = instance.Meta["route"]?.split(",").some((each) => each.split("/")[0] === host);
	const warnings: string[] = [];
	if (certificate && !hasHttps)
		warnings.push(
			`this host is served only over plain HTTP, although ${certificate} turned on HTTPS in nginx-proxy; set CERT_NAME`,
		);
	if (!files.hasDirs)
		warnings.push(
			`nginx-proxy's files may have protected this host; mount nginx-proxy's directories certs, htpasswd and vhost.d in ${defaultDir}. If you did not use them, mount empty directories`,
		);

	const sendsHsts = marks.hasDefaultHsts && scheme === "https";
	const served: Claim = sendsHsts ? { ...claim, options: { ...claim.options, defaultHsts: true } } : claim;
	return warnings.reduce<Claim>(withWarning, served);
}

/**
 * Returns the certificate that nginx-proxy would have used: the host's own, that of its parent domain, or the default.
 */
function findCertificate(host: string, marks: NginxProxyMarks, files: NginxProxyFiles): string | undefined {
	const names = [host, host.slice(host.indexOf(".") + 1), "default"].map((name) => `certs/${name}.crt`);
	return marks.ignoresCertificates ? undefined : firstExisting(files, names);
}

/** Returns a problem if a file of nginx-proxy protected this address and the claim has no equivalent protection. */
function findLostProtection(
	{ options }: Claim,
	{ host, path, scheme }: RouteAddress,
	marks: NginxProxyMarks,
	files: NginxProxyFiles,
): string | undefined {
	// nginx-proxy names the files for a single path `HOST_HASH`.
	const hostAndPath = `${host}_${marks.pathHash}`;

	const caFile = firstExisting(files, [`certs/${host}.ca.crt`, "certs/ca.crt"]);
	if (caFile && !marks.ignoresClientCas && (scheme === "https" || findCertificate(host, marks, files))) {
		return `${caFile} makes nginx-proxy require client certificates, which the balancer cannot do; remove the file to serve all clients`;
	}

	const usersFile = firstExisting(files, [`htpasswd/${hostAndPath}`, `htpasswd/${host}`]);
	if (usersFile && options.auth === undefined && options.forwardAuth === undefined) {
		return `${usersFile} makes nginx-proxy ask for a password; store the users in a list, and set SERVICE_ROUTE_AUTH`;
	}

	// Files in `vhost.d` contain arbitrary nginx configuration, which may restrict access.
	const locations = [host, hostAndPath, "default"].map((name) => `${name}_location`);
	const overrides = [hostAndPath, ...(path === "" ? [host] : [])].map((name) => `${name}_location_override`);
	const settingsFile = firstExisting(
		files,
		[host, "default", ...locations, ...overrides].map((name) => `vhost.d/${name}`),
	);
	return settingsFile && options.use === undefined
		? `${settingsFile} may make nginx-proxy reject clients; remove the file, or replace it with a partial in SERVICE_ROUTE_USE`
		: undefined;
}

function firstExisting({ paths }: NginxProxyFiles, names: readonly string[]): string | undefined {
	return names.map((name) => paths[name]).find((path) => path !== undefined);
}
