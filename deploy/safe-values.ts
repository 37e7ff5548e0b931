import type { Project, Variables } from "./plan/project.ts";

/**
 * The `Redactor` hides the values of a project's variables in errors and log lines, because any of them could be a
 * secret. This file defines the exceptions: values that are known to be harmless, such as `production`, a service's
 * name or a public domain.
 */

/**
 * Common setting values that are safe to show. They must be listed explicitly, because a password in a variable with a
 * harmless name can also be an ordinary word. Words with fewer than 8 characters are not listed, because the `Redactor`
 * does not hide such short values anyway, unless the variable's name suggests a secret.
 */
const commonSettingValues = new Set(
	`production development preproduction acceptance integration localhost 127.0.0.1 host.docker.internal
	disabled required optional standard standalone automatic external internal critical warnings information
	postgres postgresql mariadb mongodb rabbitmq memcached elasticsearch opensearch clickhouse database filesystem
	frontend backend scheduler application container noninteractive unlimited starttls`.split(/\s+/),
);

/** Matches the names of disco's route variables, such as `SERVICE_ROUTE` or `SERVICE_80_ROUTE_2`. */
const routeVariablePattern = /^SERVICE_(?:\w+_)?ROUTE(?:_\d+)?$/;
/** Matches the names of Traefik's rule labels, such as `traefik.http.routers.web.rule`. */
const traefikRuleLabelPattern = /^traefik\..*\.rule$/;
/** Matches the names of variables that usually contain domains, such as `APP_DOMAIN` or `ALLOWED_HOSTS`. */
const domainVariablePattern = /(?:^|_)(?:DOMAIN|HOST|HOSTNAME|SERVER_NAME)S?$/i;
/** Matches the names of the variables for the time zone, locale and terminal. */
const systemVariablePattern = /^(?:TZ|LANG|LANGUAGE|LC_[A-Z]+|TERM)$/;

/** Matches each address in a list of routes, up to its path or query: `https://a.com` in `https://a.com/api`. */
const routeHostPattern = /(?<![^\s,])(?:\w+:\/\/)?[^\s,/?]+/g;
/** Matches each `Host(...)` or `HostSNI(...)` in a Traefik rule. */
const traefikHostPattern = /Host(?:SNI)?\([^)]*\)/g;
const domainPattern = /(?:[a-z\d-]+\.)+[a-z][a-z\d-]*/gi;
/**
 * Matches a domain whose labels are words, followed by at most two digits, such as `db1.example.com`. A domain with a
 * random label, such as a webhook's, does not match, because that label may be a secret.
 */
const readableDomainPattern = /^(?:[a-z-]+\d{0,2}\.)+[a-z]+$/;

/** Decides which variable values are safe to show, so that redacted errors and log lines stay readable. */
export class SafeValues {
	/** The names of the project, its services and their images. */
	readonly #projectNames = new Set<string>();
	/** The domains at which the project's routes are published. */
	readonly #routeDomains = new Set<string>();

	/** Marks the project's names, which `disco deploy` prints anyway, and the route domains in its labels as safe. */
	addProject(project: Project): void {
		this.#projectNames.add(project.name);

		for (const { name, image, definition } of project.services) {
			const imageParts = image.split(/[:@]/);
			for (const safeName of [name, image, ...imageParts]) this.#projectNames.add(safeName);
			this.addRoutes(definition.labels ?? {});
		}
	}

	/** Finds the routes among these variables or labels, and marks their domains as safe. */
	addRoutes(variables: Partial<Variables>): void {
		for (const [name, value] of Object.entries(variables)) {
			const isDiscoRoute = routeVariablePattern.test(name);
			if (!isDiscoRoute && !traefikRuleLabelPattern.test(name)) continue;

			const hosts = value?.match(isDiscoRoute ? routeHostPattern : traefikHostPattern) ?? [];
			for (const host of hosts) {
				const withoutCredentials = host.replace(/^.*@/, "");
				for (const domain of withoutCredentials.match(domainPattern) ?? []) this.#routeDomains.add(domain);
			}
		}
	}

	/** These names are never hidden. The output is full of them, so hiding one would reveal which secret equals it. */
	isProjectName(value: string): boolean {
		return this.#projectNames.has(value);
	}

	/**
	 * Returns whether a variable's value may be shown. Call this only if the variable's name does not suggest a secret.
	 */
	isSafeToShow(name: string, value: string): boolean {
		if (commonSettingValues.has(value.toLowerCase()) || systemVariablePattern.test(name)) return true;

		// A route is public, unless it contains credentials (`@`) or a query (`?`).
		if (routeVariablePattern.test(name)) return !/[@?]/.test(value);

		// Any other value is safe only if it is a list of harmless hosts, each with an optional scheme and port.
		const hosts = value.split(/[\s,]+/).map((each) => each.replace(/^https?:\/\/|(?::\d+)?\/?$/g, ""));
		const isDomainVariable = domainVariablePattern.test(name);
		return hosts.every(
			(host) => this.#isPartOfRouteDomain(host) || (isDomainVariable && readableDomainPattern.test(host)),
		);
	}

	/**
	 * Returns whether the text is a route's domain, or a part of one between dots. For `shop.example.com`, this is true
	 * of `shop` and `example.com`, but not of `ample.com`.
	 */
	#isPartOfRouteDomain(text: string): boolean {
		return [...this.#routeDomains].some((domain) => `.${domain}.`.includes(`.${text}.`));
	}
}
