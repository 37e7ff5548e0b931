import { type Container, type Image, type Instance, instancesOf, serviceName } from "./container.ts";
import { sharesMount } from "./mounts.ts";
import type { Project, Service } from "./project.ts";

interface Observed {
	readonly containers: readonly Container[];
	readonly instances: readonly Instance[];
	/** The services whose containers run nothing but a proxy. */
	readonly proxies: ReadonlySet<string>;
	readonly images: ReadonlyMap<string, Image | undefined>;
}

/**
 * Returns the services that make up the application, as opposed to its databases. Only these go back to an older image
 * although they have data, because a database cannot read the files of its next version.
 */
export function findApplication(
	{ all }: Project,
	{ containers, instances, proxies, images }: Observed,
): ReadonlySet<string> {
	const containersOf = ({ name }: Service) => containers.filter((container) => serviceName(container) === name);
	const dependsOn = ({ definition }: Service, { name }: Service) => definition.depends_on?.[name] !== undefined;
	const routed = all.filter((service) => instancesOf(containersOf(service), instances).some(({ isHttp }) => isHttp));

	// A database also has a routed service in front of it, so one of three signs must show that this is not one.
	const isBehindProxy = (service: Service) => {
		const fronts = routed.filter((front) => dependsOn(front, service));
		const needsServices = all.some((other) => !other.isJob && dependsOn(service, other));
		const sharesFiles = containersOf(service).some((own) =>
			fronts.flatMap(containersOf).some((front) => sharesMount(own, front)),
		);

		const hasDataVolume = Object.keys(images.get(service.image)?.Config?.Volumes ?? {}).length > 0;
		const servesOnlyProxies = all.every((other) => !dependsOn(other, service) || proxies.has(other.name));
		return fronts.length > 0 && (needsServices || sharesFiles || (servesOnlyProxies && !hasDataVolume));
	};

	const names = new Set([...routed, ...all.filter(isBehindProxy)].map(({ image }) => image));
	return new Set(all.filter(({ image }) => names.has(image)).map(({ name }) => name));
}
