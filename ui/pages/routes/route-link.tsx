import { type ProxyStatus, useDevProxy } from "../../api/dev.ts";
import { Icon } from "../../components/icon.tsx";

/** Shows the address of a route. It is a link if a browser can open it, which excludes TCP routes and wildcards. */
export function RouteLink({ address }: { readonly address: string }) {
	const devProxy = useDevProxy();
	const url = address.includes("://") ? address : `https://${address}`;
	const canOpen = /^https?:\/\/[\w.-]+(?:[:/]|$)/.test(url) && URL.canParse(url);
	if (!canOpen) return <>{address || "No address"}</>;

	return (
		<a
			class="address"
			href={devProxy === undefined ? url : withDevPort(url, devProxy)}
			title={address}
			target="_blank"
			rel="noreferrer"
		>
			{address}
			<Icon name="out" />
		</a>
	);
}

/** Adds the port, because `disco dev` does not listen on 80 and 443. */
function withDevPort(text: string, { HTTPPort, HTTPSPort }: ProxyStatus): string {
	const url = new URL(text);
	url.port = String(url.protocol === "https:" ? HTTPSPort : HTTPPort);
	return url.href;
}
