import { hash } from "node:crypto";
import { join } from "node:path";
import { memoizeByObject } from "../../lib/collections/memoize.ts";
import { sectionText } from "../../template/haproxy/index.ts";
import type { HostCertificate } from "../certificates/index.ts";
import type { Deliveries } from "../link/servers.ts";
import { isHtpasswdHash, slowHashesIn } from "../options/auth-users.ts";
import { privateDomains } from "../routes/private-names.ts";
import type { RoutesConfig } from "../settings/index.ts";
import type { MachineState } from "../sources/machine.ts";
import { readPartialDir } from "../sources/partials.ts";
import { plainBackendName, type RouteBackend } from "./backends.ts";
import { certificateEntries } from "./certificate-entries.ts";
import { errorPages } from "./error-pages.ts";
import { type ProxyFiles, routePaths } from "./files.ts";
import { hostRecords } from "./hosts.ts";
import { publicUrl } from "./map-entries.ts";
import { type RouteRecord, routeRecord } from "./route-record.ts";
import type { Snapshot } from "./snapshot.ts";

export type RoutesRecord = ReturnType<TemplateData["build"]>;

const certificateFields = memoizeByObject(({ source, notAfterMs, pem }: HostCertificate) => ({
	Source: source,
	NotAfter: new Date(notAfterMs).toISOString(),
	// Hash only the leaf certificate, so that the checksum reveals nothing about the private key.
	Checksum: hash("sha256", pem.slice(0, pem.indexOf("-----END")), "hex").slice(0, 16),
}));

/**
 * Builds the data that the balancer's templates see. The records of unchanged backends stay the same objects, so that
 * templates need not render them again.
 */
export class TemplateData {
	readonly #config: RoutesConfig;
	readonly #files: ProxyFiles;
	readonly #cache = new WeakMap<RouteBackend, RouteRecord>();
	/** The records of spare backends, which have no route yet and let new routes start without a reload. */
	readonly #spares: RouteRecord[] = [];

	constructor(config: RoutesConfig, files: ProxyFiles) {
		this.#config = config;
		this.#files = files;
	}

	build(snapshot: Snapshot, machine: MachineState) {
		// Backends are numbered from 1. A balancer that serves only services by name has none.
		const length = this.#config.namesOnly ? 0 : snapshot.table.backendCount;
		const backends = Array.from({ length }, (_, at) => this.#backendRecord(at + 1, snapshot));
		const routes = backends.filter(({ Address }) => Address !== "").sort((a, b) => (a.Key < b.Key ? -1 : 1));
		const certificates = this.#certificateRecords(snapshot);

		let hosts: ReturnType<typeof hostRecords> | undefined;
		return {
			backends,
			routes,
			certificates,
			balancer: {
				...balancerRecord(this.#config, machine, snapshot),
				// Computed lazily, because only nginx's template needs it.
				get Hosts() {
					hosts ??= hostRecords(routes, certificates, snapshot.certificates, snapshot.domains);
					return hosts;
				},
			},
		};
	}

	#backendRecord(number: number, snapshot: Snapshot): RouteRecord {
		const assigned = snapshot.backends.get(number);
		if (assigned === undefined) {
			this.#spares[number] ??= routeRecord({ name: plainBackendName(number), servers: [], serverLine: "" });
			return this.#spares[number];
		}

		const { route, backend } = assigned;
		const redirectTo = route?.redirectTo && publicUrl(route.redirectTo, this.#config);
		const record = this.#cache.get(backend) ?? routeRecord(backend, route, snapshot.context, redirectTo);
		this.#cache.set(backend, record);
		return record;
	}

	#certificateRecords({ certificates }: Snapshot) {
		return [...certificates.certificates]
			.sort(([a], [b]) => (a < b ? -1 : 1))
			.map(([Host, certificate]) => ({
				Host,
				File: this.#files.certificateFile(certificateEntries(certificates.certificates).filterForHost(Host)),
				...certificateFields(certificate),
			}));
	}
}

/** Returns the balancer's settings and paths as templates see them. */
export function balancerRecord(config: RoutesConfig, machine?: MachineState, snapshot?: Snapshot) {
	const { files: partials, checksum } = machine?.partials ?? readPartialDir(undefined);
	const { bind, httpPort, httpsPort, tcpPorts, trustedProxies, user, accessLog, partialsDir } = config;
	const { run, socket, map, certificateList, jail, bans } = routePaths(config.dataDir);
	const { link, inside } = snapshot ?? {};
	const opensWebPorts = machine?.hasClosedWebPorts !== true;
	const routes = [...(snapshot?.table.routes.values() ?? [])];
	const linkServerLines = (backend: keyof Deliveries) =>
		sectionText({ backend, slots: 0, options: "", servers: link?.deliveries[backend] ?? [] });

	return {
		Bind: bind.map((address) => (address.includes(":") ? `[${address}]` : address)),
		OpensWebPorts: opensWebPorts,
		HTTPPort: httpPort,
		HTTPSPort: httpsPort,
		HTTP3: config.http3 && opensWebPorts,
		TLSCiphers: config.tlsCiphers.join(":"),
		TCPPorts: tcpPorts,
		TrustedProxies: trustedProxies,
		AcceptsProxyProtocol: config.proxyProtocol,
		HealthPath: config.healthPath,
		ByName: config.byName,
		NamesOnly: config.namesOnly,
		User: user ?? "",
		AccessLog: accessLog !== "",
		AccessLogFormat: accessLog,
		// nginx cannot open /dev/stdout if it is a socket, as it is under systemd.
		OutputIsSocket: machine?.outputIsSocket === true,
		Partials: partials,
		PartialsChecksum: checksum,
		PrivateDomains: privateDomains,
		PrivateNetworks: machine?.privateNetworks ?? [],
		ErrorPage: partials.includes("503.html") ? join(partialsDir ?? "", "503.html") : "",
		ErrorPages: errorPages,
		Bans: bans,
		Folder: run,
		Jail: jail,
		Socket: socket,
		Map: map,
		CertificateList: certificateList,
		Thumbprint: snapshot?.certificates.thumbprint ?? "",
		ForwardsTLS: routes.some(({ address }) => address.scheme === "tls"),
		LimitsRates: routes.some(({ options }) => options.limit !== undefined),
		ReusesConnections: routes.some(
			({ options }) => options.reuseConnections !== undefined || options.protocol !== undefined,
		),
		ChecksHtpasswd: [...(snapshot?.context.users.values() ?? [])].some(
			(list) => "users" in list && list.users.some(([, each]) => isHtpasswdHash(each)),
		),
		SlowHashes: slowHashesIn(snapshot?.context.users.values() ?? []),
		LinkTLS: link?.tls ?? "",
		LinkBind: link?.bind ?? "",
		LinkPeers: link?.known ?? [],
		LinkHTTPServers: linkServerLines("link_http"),
		LinkTCPServers: linkServerLines("link_tcp"),
		HasLeases: machine?.hasLeases === true,
		HasCallers: inside !== undefined,
		Gateway: inside?.gateway ?? "",
		InsidePorts: inside?.ports.map(String) ?? [],
		ForwardsAuth: Boolean(snapshot?.table.authServices.size),
	};
}
