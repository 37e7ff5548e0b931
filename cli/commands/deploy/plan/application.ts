import { type Container, type Image, type Instance, instancesOf, serviceName } from "./container.ts";
import { sharesMount } from "./mounts.ts";
import { findDependents, type Project, type Service } from "./project.ts";

interface ObservedState {
	readonly containers: readonly Container[];
	readonly instances: readonly Instance[];
	/** The services whose containers run nothing but a proxy. */
	readonly proxies: ReadonlySet<string>;
	readonly images: ReadonlyMap<string, Image | undefined>;
}

/**
 * Guesses which services belong to the application, as opposed to its databases. The application consists of the
 * services with an HTTP route, the services behind the project's own proxy, and all services that use the same image as
 * one of those.
 *
 * This matters for services that store data. An application is rolled back to an older image automatically, but a
 * database is not, because it cannot read files that a newer version has written.
 */
export function findApplicationServices(
	project: Project,
	{ containers, instances, proxies, images }: ObservedState,
): ReadonlySet<string> {
	const { all } = project;
	const containersOf = ({ name }: Service) => containers.filter((container) => serviceName(container) === name);
	const dependsOn = ({ definition }: Service, { name }: Service) => definition.depends_on?.[name] !== undefined;
	const routed = all.filter((service) => instancesOf(containersOf(service), instances).some(({ isHttp }) => isHttp));

	const routedProxies = routed.filter(({ name }) => proxies.has(name));

	// A routed service depends on its database too, so a dependency alone does not show that a service is behind a proxy.
	const isBehindProxy = (service: Service) => {
		// It shares files with a routed service that depends on it, as PHP-FPM does with nginx.
		const fronts = routed.filter((front) => dependsOn(front, service)).flatMap(containersOf);
		if (containersOf(service).some((backend) => fronts.some((front) => sharesMount(backend, front)))) return true;

		// A proxy depends on it directly, and it has dependencies of its own, which a database normally does not.
		const hasDependencies = all.some((other) => !other.isJob && dependsOn(service, other));
		if (hasDependencies && routedProxies.some((proxy) => dependsOn(proxy, service))) return true;

		// Otherwise, a proxy must depend on it at least indirectly, and it must not look like a database. A database's
		// image declares a volume, and it is used by services other than proxies.
		const hasDataVolume = Object.keys(images.get(service.image)?.Config?.Volumes ?? {}).length > 0;
		const dependents = findDependents(project, service.name);
		const isUsedByProxy = routedProxies.some((proxy) => dependents.includes(proxy));
		const isUsedOnlyByProxies = dependents.every(({ name }) => proxies.has(name));
		return !hasDataVolume && isUsedByProxy && (hasDependencies || isUsedOnlyByProxies);
	};

	const applicationImages = new Set([...routed, ...all.filter(isBehindProxy)].map(({ image }) => image));
	return new Set(all.filter(({ image }) => applicationImages.has(image)).map(({ name }) => name));
}
