import type { Settings } from "../../../../registrator/importers/index.ts";
import type { TraefikSetup } from "./setup.ts";
import { groupSettings } from "./tree.ts";

/** Returns the routers in the labels of Traefik's own container, in the same form as routers from a file. */
export function traefikContainerRouters({
	traefik,
}: TraefikSetup): readonly (readonly [name: string, settings: Settings])[] {
	const labels = new Map(
		Object.entries(traefik?.labels ?? {}).map(([key, value]) => [key.toLowerCase(), value.trim()]),
	);
	const ownServices = groupSettings(labels, "traefik.http.services");

	return [...groupSettings(labels, "traefik.http.routers")].map(([name, settings]) => {
		const reference = (settings.get("service") ?? "").replace(/@docker$/, "");
		const qualified = reference.includes("@") ? reference : `${reference}@docker`;

		// A router without a service, or with one from these same labels, points at Traefik itself, like `api@internal`.
		const pointsAtTraefik = reference === "" || ownServices.has(reference.toLowerCase());
		const service = pointsAtTraefik ? "api@internal" : qualified;
		return [name, new Map([...settings, ["service", service]])];
	});
}
