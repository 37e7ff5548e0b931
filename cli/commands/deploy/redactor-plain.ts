import type { Project, Variables } from "./plan/project.ts";

/**
 * Common values of settings. Only a list can separate them from secrets, because a password under an innocent name may
 * also be a single word. Shorter words need no entry.
 */
const settingWords = new Set(
	`production development preproduction acceptance integration localhost 127.0.0.1 host.docker.internal
	disabled required optional standard standalone automatic external internal critical warnings information
	postgres postgresql mariadb mongodb rabbitmq memcached elasticsearch opensearch clickhouse database filesystem
	frontend backend scheduler application container noninteractive unlimited starttls`.split(/\s+/),
);

const routeName = /^SERVICE_(?:\w+_)?ROUTE(?:_\d+)?$/;
const traefikRuleName = /^traefik\..*\.rule$/;
const domainName = /(?:^|_)(?:DOMAIN|HOST|HOSTNAME|SERVER_NAME)S?$/i;
const systemName = /^(?:TZ|LANG|LANGUAGE|LC_[A-Z]+|TERM)$/;

const routeHosts = /(?<![^\s,])(?:\w+:\/\/)?[^\s,/?]+/g;
const traefikHosts = /Host(?:SNI)?\([^)]*\)/g;
const domains = /(?:[a-z\d-]+\.)+[a-z][a-z\d-]*/gi;
/** Matches a domain that consists of words. This excludes domains with a random part, such as a webhook's. */
const readableDomain = /^(?:[a-z-]+\d{0,2}\.)+[a-z]+$/;

/** Recognizes the values that are not secret, so that errors and log lines stay readable. */
export class PlainValues {
	readonly #names = new Set<string>();
	readonly #routeDomains = new Set<string>();

	/** Learns the names that the command prints anyway, and the routes in labels. */
	addProject(project: Project): void {
		this.#names.add(project.name);
		for (const { name, image, definition } of project.services) {
			for (const part of [name, image, ...image.split(/[:@]/)]) this.#names.add(part);
			this.addRoutes(definition.labels ?? {});
		}
	}

	/** Learns the domains of the routes among these variables or labels. */
	addRoutes(variables: Partial<Variables>): void {
		for (const [name, value] of Object.entries(variables)) {
			if (!routeName.test(name) && !traefikRuleName.test(name)) continue;

			for (const host of value?.match(routeName.test(name) ? routeHosts : traefikHosts) ?? []) {
				for (const domain of host.replace(/^.*@/, "").match(domains) ?? []) this.#routeDomains.add(domain);
			}
		}
	}

	/** Returns whether the value of a variable may be shown. The caller has checked that its name suggests no secret. */
	has(name: string, value: string): boolean {
		if (settingWords.has(value.toLowerCase()) || this.#names.has(value) || systemName.test(name)) return true;
		if (routeName.test(name)) return !/[@?]/.test(value);

		const hosts = value.split(/[\s,]+/).map((each) => each.replace(/^https?:\/\/|(?::\d+)?\/?$/g, ""));
		return hosts.every((host) => this.#isInRoute(host) || (domainName.test(name) && readableDomain.test(host)));
	}

	/** Returns whether the text is a route's domain, or consists of whole labels of one. */
	#isInRoute(text: string): boolean {
		return [...this.#routeDomains].some((domain) => `.${domain}.`.includes(`.${text}.`));
	}
}
