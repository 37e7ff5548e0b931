import { findingsOf, shownName } from "../../../../registrator/mapping/labels/rows.ts";
import { table } from "../../../../registrator/mapping/labels/table.ts";
import type { Service } from "../../../../registrator/mapping/labels/traefik-service.ts";
import { isTrue, listOf, type Settings } from "../../../../registrator/mapping/labels/translation.ts";
import { type ContainerTarget, containersNamed, dockerService, serviceAtUrls } from "./container-targets.ts";
import type { SetUp } from "./set-up.ts";
import { groupsOf, isOn } from "./tree.ts";

export interface FileService extends Omit<Service, "port"> {
	readonly urls: readonly string[];
	/** The reason why the service has no URLs that the balancer can reach. */
	readonly unusableReason?: string;
	/** Set if the registrator can serve its routers. */
	readonly target?: ContainerTarget | undefined;
}

/** Translates the service that a file-defined router refers to. */
export function fileService(name: string, setUp: SetUp): FileService {
	const settings = setUp.services.get(name);
	const named = (text: string) => `service ${name.split("@", 2).map(shownName).join("@")}: ${text}`;
	const middlewares = listOf(settings?.get("middlewares"));
	const without = (reason: string) => ({
		urls: [],
		options: {},
		middlewares,
		warnings: [],
		unusableReason: named(reason),
	});

	if (name.endsWith("@internal")) return without("it is internal to Traefik");
	if (name.endsWith("@docker")) {
		const advice =
			setUp.containers.length === 0 ? 'add the output of "docker inspect"' : "move the router into its labels";
		return { ...without(`it is a container; ${advice}`), target: dockerService(name.replace(/@docker$/, ""), setUp) };
	}
	if (settings === undefined) return without("none of the given files defines it");

	const servers = [...groupsOf(settings, "loadbalancer.servers").values()];
	const rest = [...settings].filter(
		([key]) => !/^loadbalancer\.(?:servers\.|healthcheck\.|serverstransport$)/.test(key),
	);
	const { problems, warnings } = findingsOf(table.service, rest);
	const reason = problems[0] ?? servers.flatMap((server) => serverProblem(server) ?? [])[0];
	if (reason !== undefined || servers.length === 0) return without(reason ?? "it has no servers with a url");

	// Like Traefik, this drops the path of a URL.
	const urls = servers.filter((each) => each.get("weight") !== "0").map((each) => new URL(each.get("url") ?? ""));
	if (new Set(urls.map(({ protocol }) => protocol)).size !== 1)
		return without("its servers use different schemes, or all have weight 0");

	const verifies = urls[0]?.protocol === "https:" && verifiesServers(settings, setUp);
	const isSticky = isOn(settings, "loadbalancer.sticky");
	const [container] = urls.flatMap(({ hostname }) => containersNamed(hostname, setUp));
	if (container !== undefined) {
		const lost = isOn(settings, "loadbalancer.healthcheck") ? ["its health check is not translated"] : [];
		return {
			...without(`it is the container ${container.name}; move the router into its labels`),
			warnings: [...warnings, ...lost].map(named),
			target: verifies ? undefined : serviceAtUrls(urls, isSticky, setUp),
		};
	}

	const inDocker = urls.find(({ hostname }) => /^(?!localhost$)[\w-]+$|\.docker\.internal$/.test(hostname));
	return {
		urls: [...new Set(urls.map(({ protocol, host }) => `${protocol}//${host}`))],
		options: isSticky ? { sticky: "true" } : {},
		middlewares,
		problem: verifies
			? named("Traefik verifies its certificate, but the balancer cannot; set insecureSkipVerify to accept that")
			: undefined,
		warnings: [
			...warnings,
			verifies === undefined && "its certificate is not verified",
			inDocker && `the balancer cannot resolve ${inDocker.hostname} if only Docker knows that name`,
			isOn(settings, "loadbalancer.healthcheck") && "its health check only tests the TCP connection",
			new Set(servers.map((each) => each.get("weight") ?? "1")).size > 1 && "its servers get equal weights",
		].flatMap((text) => (text ? named(text) : [])),
	};
}

function serverProblem(server: Settings): string | undefined {
	const text = server.get("url") ?? "";
	if (!/^(?:https?|h2c):\/\/[^@]+$/i.test(text) || !URL.canParse(text))
		return "a url is not of the form http://HOST:PORT";

	const { hostname, pathname } = new URL(text);
	if (!/^(?:[\w.-]+|\[.*\])$/.test(hostname)) return "a url has no valid host name";
	return isTrue(server.get("preservepath")) && pathname.length > 1 ? "preservePath is not translated" : undefined;
}

/**
 * Returns whether Traefik verifies the servers' certificates, or undefined if that depends on a static configuration
 * that was not provided.
 */
function verifiesServers(service: Settings, { transports, settings }: SetUp): boolean | undefined {
	const name = service.get("loadbalancer.serverstransport")?.replace(/@file$/, "");
	if (name !== undefined) return !isTrue(transports.get(name)?.get("insecureskipverify"));
	return settings && !isTrue(settings.get("serverstransport.insecureskipverify"));
}
