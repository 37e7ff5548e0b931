import { type Container, type Instance, instancesOf, serviceName } from "./container.ts";
import { sharesMount } from "./mounts.ts";
import type { Project, Service } from "./project.ts";

/**
 * Returns the services that make up the application, as opposed to its databases. Only these go back to an older image
 * although they have data, because a database cannot read the files of its next version.
 */
export function findApplication(
	{ all }: Project,
	containers: readonly Container[],
	instances: readonly Instance[],
): ReadonlySet<string> {
	const containersOf = ({ name }: Service) => containers.filter((container) => serviceName(container) === name);
	const routed = all.filter((service) => instancesOf(containersOf(service), instances).some(({ isHttp }) => isHttp));

	// A database also has a routed service in front of it, but that does not read its files, and it needs no other service.
	const isBehindProxy = (service: Service) => {
		const proxies = routed.filter(({ definition }) => definition.depends_on?.[service.name] !== undefined);
		const needsServices = all.some(({ name, isJob }) => !isJob && service.definition.depends_on?.[name] !== undefined);
		const isRead = (own: Container) => proxies.flatMap(containersOf).some((proxy) => sharesMount(own, proxy));
		return proxies.length > 0 && (needsServices || containersOf(service).some(isRead));
	};

	const images = new Set([...routed, ...all.filter(isBehindProxy)].map(({ image }) => image));
	return new Set(all.filter(({ image }) => images.has(image)).map(({ name }) => name));
}
