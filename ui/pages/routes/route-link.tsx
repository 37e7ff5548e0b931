import { computed } from "@preact/signals";
import { routes } from "../../api/situation.ts";
import { Icon } from "../../components/icon.tsx";

const ports = computed(
	() => new Map(routes.value.flatMap(({ route }) => (route.Port ? [[route.Address, route.Port]] : []))),
);

/** Shows the address of a route. It is a link if a browser can open it, which excludes TCP routes and wildcards. */
export function RouteLink({ address }: { readonly address: string }) {
	const url = address.includes("://") ? address : `https://${address}`;
	const canOpen = /^https?:\/\/[\w.-]+(?:[:/]|$)/.test(url) && URL.canParse(url);
	if (!canOpen) return <>{address || "No address"}</>;

	const port = ports.value.get(address);
	const href = port === undefined ? url : url.replace(/^\w+:\/\/[\w.-]+/, `$&:${port}`);

	return (
		<a class="address" href={href} title={address} target="_blank" rel="noreferrer">
			{address}
			<Icon name="out" />
		</a>
	);
}
