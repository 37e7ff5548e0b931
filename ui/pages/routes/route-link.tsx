import { Icon } from "../../components/icon.tsx";

/** Shows the address of a route. It is a link if a browser can open it, which excludes TCP routes and wildcards. */
export function RouteLink({ address }: { readonly address: string }) {
	const url = address.includes("://") ? address : `https://${address}`;
	const canOpen = /^https?:\/\/[\w.-]+(?:[:/]|$)/.test(url) && URL.canParse(url);
	if (!canOpen) return <>{address || "No address"}</>;

	return (
		<a class="address" href={url} title={address} target="_blank" rel="noreferrer">
			{address}
			<Icon name="out" />
		</a>
	);
}
