import type { RouteReport } from "../../protocol/api/index.ts";
import type { RoutesConfig } from "../settings/index.ts";

const certificateSources = { file: "from your files", local: "from the local CA", acme: "from ACME" } as const;

/** Describes the balancer's ports, for the log. */
export function describePorts({ httpPort, httpsPort, http3, tcpPorts }: RoutesConfig, hasWebPorts: boolean): string {
	const tcp = tcpPorts.length > 5 ? `${tcpPorts.length} ports` : tcpPorts.join(", ");
	if (!hasWebPorts)
		return `${tcp ? `TCP on ${tcp}` : "no sites yet"}; ports ${httpPort} and ${httpsPort} stay closed until a public route has an instance`;

	return `HTTP on port ${httpPort}, HTTPS${http3 ? " and HTTP/3" : ""} on ${httpsPort}${tcp && `, TCP on ${tcp}`}`;
}

/** Returns a log line for each route and its certificate. Problems are left out, because `RouteObserver` logs them. */
export function routeLines(reports: readonly RouteReport[]): readonly string[] {
	return reports
		.filter(({ State, Address }) => State !== "refused" && Address !== "")
		.map(({ Address, Service, Certificate }) => `route ${Address} -> ${Service}${describeCertificate(Certificate)}`);
}

function describeCertificate(certificate: RouteReport["Certificate"]): string {
	if (certificate === undefined) return "";
	const { Source, NotAfter } = certificate;
	return Source === ""
		? ", no certificate yet"
		: `, certificate ${certificateSources[Source]} until ${NotAfter.slice(0, 10)}`;
}
