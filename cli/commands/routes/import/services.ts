import {
	checkLabels,
	displayName,
	isTrue,
	type Service,
	type Settings,
	splitList,
	table,
} from "../../../../registrator/importers/index.ts";
import { type ContainerTarget, containersNamed, resolveDockerService, resolveUrlTarget } from "./container-targets.ts";
import type { TraefikSetup } from "./setup.ts";
import { groupSettings, isEnabled } from "./tree.ts";

/** The translation of a service that a router in Traefik's files refers to. */
export interface FileService extends Omit<Service, "port"> {
	readonly urls: readonly string[];
	/** The reason why the service has no URLs that the balancer can reach. */
	readonly unusableReason?: string;
	/**
	 * The containers behind the service, if the registrator can serve its routers. They are then used instead of `urls`.
	 */
	readonly target?: ContainerTarget | undefined;
}

/** Matches the settings for servers, health checks and transports, which are translated in this file. */
const separatelyHandledKeyPattern = /^loadbalancer\.(?:servers\.|healthcheck\.|serverstransport$)/;
/** Matches host names that may be known only to Docker: those without a dot, and those ending in `.docker.internal`. */
const dockerOnlyHostPattern = /^(?!localhost$)[\w-]+$|\.docker\.internal$/;

/** Translates the service that a file-defined router refers to. */
export function translateFileService(name: string, setup: TraefikSetup): FileService {
	const settings = setup.services.get(name);
	const withPrefix = (text: string) => `service ${name.split("@", 2).map(displayName).join("@")}: ${text}`;
	const middlewares = splitList(settings?.get("middlewares"));
	const unusableService = (reason: string) => ({
		urls: [],
		options: {},
		middlewares,
		warnings: [],
		unusableReason: withPrefix(reason),
	});

	if (name.endsWith("@internal")) return unusableService("it is internal to Traefik");
	if (name.endsWith("@docker")) {
		const advice =
			setup.containers.length === 0
				? 'add the output of "docker inspect"'
				: "move the router into the container's labels";
		return {
			...unusableService(`it is a container; ${advice}`),
			target: resolveDockerService(name.replace(/@docker$/, ""), setup),
		};
	}
	if (settings === undefined) return unusableService("none of the given files defines it");

	const servers = [...groupSettings(settings, "loadbalancer.servers").values()];
	// Validate the remaining settings like labels. Servers, health checks and transports are handled below.
	const otherSettings = [...settings].filter(([key]) => !separatelyHandledKeyPattern.test(key));
	const { problems, warnings } = checkLabels(table.service, otherSettings);
	const reason = problems[0] ?? servers.flatMap((server) => findServerProblem(server) ?? [])[0];
	if (reason !== undefined) return unusableService(reason);
	if (servers.length === 0) return unusableService("it has no servers with a url");

	// Servers with weight 0 receive no requests. Only the scheme and host of a URL are used; Traefik ignores its path
	// too.
	const urls = servers.filter((each) => each.get("weight") !== "0").map((each) => new URL(each.get("url") ?? ""));
	if (new Set(urls.map(({ protocol }) => protocol)).size !== 1)
		return unusableService("its servers use different schemes, or all have weight 0");

	const verifiesCertificate = urls[0]?.protocol === "https:" && verifiesServers(settings, setup);
	const isSticky = isEnabled(settings, "loadbalancer.sticky");

	// A URL may name a container, which only Docker's DNS can resolve. Such a service is left to the registrator.
	const [container] = urls.flatMap(({ hostname }) => containersNamed(hostname, setup));
	if (container !== undefined) {
		const healthCheckWarnings = isEnabled(settings, "loadbalancer.healthcheck")
			? ["its health check is not translated"]
			: [];
		return {
			...unusableService(`it is the container ${container.name}; move the router into the container's labels`),
			warnings: [...warnings, ...healthCheckWarnings].map(withPrefix),
			target: verifiesCertificate ? undefined : resolveUrlTarget(urls, isSticky, setup),
		};
	}

	const isVerificationUnknown = verifiesCertificate === undefined;
	const differences = listDifferences({ settings, servers, urls, isVerificationUnknown });
	return {
		urls: [...new Set(urls.map(({ protocol, host }) => `${protocol}//${host}`))],
		options: isSticky ? { sticky: "true" } : {},
		middlewares,
		problem: verifiesCertificate
			? withPrefix(
					"Traefik verifies its certificate, but the balancer cannot; set insecureSkipVerify to connect without verification",
				)
			: undefined,
		warnings: [...warnings, ...differences].filter((text) => text !== "").map(withPrefix),
	};
}

/** Returns a warning for each way in which the balancer may treat a service outside Docker differently than Traefik. */
function listDifferences(service: {
	readonly settings: Settings;
	readonly servers: readonly Settings[];
	readonly urls: readonly URL[];
	readonly isVerificationUnknown: boolean;
}): readonly string[] {
	const { settings, servers, urls, isVerificationUnknown } = service;
	const warnings: string[] = [];
	if (isVerificationUnknown) warnings.push("its certificate is not verified");

	const dockerOnlyUrl = urls.find(({ hostname }) => dockerOnlyHostPattern.test(hostname));
	if (dockerOnlyUrl !== undefined)
		warnings.push(`the balancer cannot resolve ${dockerOnlyUrl.hostname} if only Docker knows that name`);

	if (isEnabled(settings, "loadbalancer.healthcheck")) warnings.push("its health check only tests the TCP connection");

	const weights = new Set(servers.map((each) => each.get("weight") ?? "1"));
	if (weights.size > 1) warnings.push("its server weights are not translated, so all servers get the same weight");
	return warnings;
}

function findServerProblem(server: Settings): string | undefined {
	const text = server.get("url") ?? "";
	if (!/^(?:https?|h2c):\/\/[^@]+$/i.test(text) || !URL.canParse(text))
		return "a server's url is not of the form http://HOST:PORT";

	const { hostname, pathname } = new URL(text);
	if (!/^(?:[\w.-]+|\[.*\])$/.test(hostname)) return "a server's url has no valid host name";
	return isTrue(server.get("preservepath")) && pathname.length > 1 ? "preservePath is not translated" : undefined;
}

/**
 * Returns whether Traefik verifies the servers' certificates, or undefined if that depends on a static configuration
 * that was not provided.
 */
function verifiesServers(service: Settings, { transports, settings }: TraefikSetup): boolean | undefined {
	const name = service.get("loadbalancer.serverstransport")?.replace(/@file$/, "");
	if (name !== undefined) return !isTrue(transports.get(name)?.get("insecureskipverify"));
	if (settings === undefined) return undefined;
	return !isTrue(settings.get("serverstransport.insecureskipverify"));
}
