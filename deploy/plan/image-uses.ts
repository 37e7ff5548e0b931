import type { Image } from "./container.ts";
import type { Project, Service } from "./project.ts";

/** The fields of a service's definition that name images or their platform. */
interface ImageFields {
	readonly platform?: string;
	readonly build?: { readonly tags?: readonly string[]; readonly platforms?: readonly string[] };
	readonly pre_start?: readonly { readonly image?: string }[];
}

/** An image that a service needs, either for itself, for a `pre_start` hook, or for a volume. */
export interface ImageUse {
	readonly image: string;
	readonly service: Service;
	readonly kind: "service" | "hook" | "volume";
	readonly platform: string | undefined;
	/** A Compose `pull_policy`, such as `missing` or `always`. */
	readonly policy: string;
	/** The service that can build the image. It may differ from `service`. */
	readonly builder: Service | undefined;
}

const architectureAliases: Readonly<Record<string, string>> = {
	x86_64: "amd64",
	"x86-64": "amd64",
	aarch64: "arm64",
	armhf: "arm",
	armel: "arm",
	i386: "386",
};

/**
 * Lists the images that a project needs. A service with zero replicas is included only if it builds an image, because
 * other services may use that image.
 */
export function listImageUses(project: Project): readonly ImageUse[] {
	const builders = project.services.filter(({ definition }) => definition.build !== undefined);
	const services = project.services.filter((service) => service.replicas > 0 || builders.includes(service));

	return services.flatMap((service) => {
		const { pull_policy: policy = "missing", volumes = [] } = service.definition;

		const createUse = (kind: ImageUse["kind"], image: string, policy: string): ImageUse => {
			const builder = [service, ...builders].find((each) => buildsImage(each, image));
			return {
				image,
				service,
				kind,
				policy,
				builder,
				platform: kind === "service" ? imageFields(service).platform : undefined,
			};
		};

		// The source of an image volume is either an image's name, or the name of a service that builds the image.
		const resolveSource = (source: string) =>
			builders.find(({ image }) => image === `${project.name}-${source}`)?.image ?? source;
		const volumeImages = volumes.filter(({ type }) => type === "image").map(({ source = "" }) => resolveSource(source));

		return [
			createUse("service", service.image, policy),
			// A service's `pull_policy: build` does not apply to the images of its hooks.
			...hookImages(service).map((image) => createUse("hook", image, policy === "build" ? "missing" : policy)),
			...volumeImages.map((image) => createUse("volume", image, "missing")),
		];
	});
}

/** Returns the images of a service's hooks, excluding the service's own image. */
export function hookImages(service: Service): readonly string[] {
	const images = (imageFields(service).pre_start ?? []).map(({ image }) => image ?? service.image);
	return images.filter((image) => image !== service.image);
}

export function buildsSeveralPlatforms(service: Service): boolean {
	return (imageFields(service).build?.platforms ?? []).length > 1;
}

/**
 * Compares an image with a service's `platform`, such as `linux/arm64/v8`. A component that either side omits counts as
 * a match.
 */
export function matchesPlatform(image: Image, platform: string | undefined): boolean {
	const { Architecture, Variant } = image as { Architecture?: string; Variant?: string };
	const [architecture, variant] = (platform ?? "")
		.toLowerCase()
		.replace(/^(?:linux|windows)\/?/, "")
		.split("/");

	const differs = (expected?: string, actual?: string) => Boolean(expected && actual && expected !== actual);
	return !differs(architectureAliases[architecture ?? ""] ?? architecture, Architecture) && !differs(variant, Variant);
}

function buildsImage(service: Service, image: string): boolean {
	const { build } = imageFields(service);
	return (
		build !== undefined &&
		[service.image, ...(build.tags ?? [])].some((tag) => normalizeImageName(tag) === normalizeImageName(image))
	);
}

function normalizeImageName(image: string): string {
	return image.replace(/^docker\.io\/(?:library\/)?/, "").replace(/:latest$/, "");
}

function imageFields({ definition }: Service): ImageFields {
	return definition as ImageFields;
}
