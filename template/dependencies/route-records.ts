/** The values that `routes`, `certificates` and `balancer` return to templates (docs/routes.md). */

/** Name of the dependency that has all of them. */
export const routesId = "routes";

/** Begins the line that `tryTemplate` returns for a partial that fails. No balancer accepts it. */
export const failedPartialWord = "failed-partial";

export interface RoutesRecord {
	readonly routes: readonly RouteRecord[];
	/** All numbered backends in their order, also the spare ones. */
	readonly backends: readonly RouteRecord[];
	readonly certificates: readonly CertificateRecord[];
	readonly balancer: BalancerRecord;
}

interface NamedValue {
	readonly Name: string;
	readonly Value: string;
}

/** A route with its backend. A backend without a route has no address and the default options. */
export interface RouteRecord {
	readonly Backend: string;
	readonly Key: string;
	readonly Address: string;
	readonly Scheme: string;
	readonly Host: string;
	readonly Path: string;
	readonly Port: number;
	readonly Service: string;
	readonly Mode: "http" | "tcp";
	readonly Available: boolean;
	readonly RedirectTo: string;
	/** A regular expression for the path. */
	readonly PathPattern: string;
	/** Paths that begin with one of these texts get 404, in any spelling. */
	readonly Except: readonly string[];
	/** A regular expression. Unless it is empty, paths that do not match it get 404. */
	readonly OnlyPattern: string;
	readonly Rewrite: string;
	readonly Protocol: string;
	readonly Sticky: boolean;
	readonly Allow: readonly string[];
	/** Whether only the balancer's `PrivateNetworks` may use it, because it has a private name and no `Allow`. */
	readonly Private: boolean;
	readonly Auth: string;
	/** The names and hashes in the list `Auth`. */
	readonly Users: readonly NamedValue[];
	readonly AuthBackend: string;
	readonly AuthPath: string;
	readonly AuthHeaders: readonly string[];
	readonly LimitRequests: number;
	readonly LimitSeconds: number;
	readonly Headers: readonly NamedValue[];
	readonly Compress: boolean;
	readonly HoldSeconds: number;
	readonly Use: readonly string[];
	/** An IPv6 address has brackets. A server that drains has the weight 0. */
	readonly Servers: readonly {
		readonly Name: string;
		readonly Address: string;
		readonly Port: number;
		readonly Weight: number;
	}[];
	/** The result of `haproxyServers`. */
	readonly HaproxyServers: string;
}

export interface CertificateRecord {
	readonly Host: string;
	/** It has the chain and the private key. */
	readonly File: string;
	readonly Source: string;
	readonly NotAfter: string;
	/** Changes with the certificate. */
	readonly Checksum: string;
}

/** A host with the routes that answer its HTTP and its HTTPS, longest path first. A route of the other scheme redirects or refuses there. */
export interface HostRecord {
	readonly Name: string;
	readonly NeedsCertificate: boolean;
	readonly Certificate: CertificateRecord | undefined;
	readonly HTTP: readonly RouteRecord[];
	readonly HTTPS: readonly RouteRecord[];
}

/** The settings of the `routes` block, and the paths of its files. */
export interface BalancerRecord {
	/** An IPv6 address has brackets. */
	readonly Bind: readonly string[];
	readonly HTTPPort: number;
	readonly HTTPSPort: number;
	readonly TCPPorts: readonly number[];
	readonly TrustedProxies: readonly string[];
	readonly User: string;
	readonly AccessLog: boolean;
	/** Whether the standard output is a socket, as under systemd. nginx cannot open that as /dev/stdout. */
	readonly OutputIsSocket: boolean;
	/** The names of the files in the folder of partials. */
	readonly Partials: readonly string[];
	/** Changes with every file in that folder. */
	readonly PartialsChecksum: string;
	/** The last labels of private names, and the clients that may use these. */
	readonly PrivateDomains: readonly string[];
	readonly PrivateNetworks: readonly string[];
	readonly ErrorPage: string;
	readonly Folder: string;
	readonly Jail: string;
	readonly Socket: string;
	readonly Map: string;
	readonly CertificateList: string;
	readonly Thumbprint: string;
	readonly Hosts: readonly HostRecord[];
	/** Whether any route has `tls://`, or `ROUTE_FORWARD_AUTH`. */
	readonly ForwardsTLS: boolean;
	readonly ForwardsAuth: boolean;
}
