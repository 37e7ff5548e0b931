import type { AclObject } from "../../api/access.ts";
import { Facts } from "../../components/facts.tsx";
import { formatTime } from "../../components/time.tsx";
import { describeGrants } from "./grants.ts";

/** Shows the properties of a token, without its secret. */
export function TokenFacts({ token }: { readonly token: AclObject }) {
	const { AccessorID: id = "", Description: description = "", CreateTime: created, ExpirationTime: expires } = token;
	const facts = {
		Description: description,
		"Accessor ID": <code>{id}</code>,
		Permissions: describeGrants(token) || "only what the default policy allows",
		Created: created === undefined ? "" : formatTime(created),
		Expires: expires === undefined ? "" : formatTime(expires),
		"Created by": token.AuthMethod === undefined ? "" : `a login with ${token.AuthMethod}`,
		"Valid in": token.Local === true ? "this datacenter only" : "",
	};

	return <Facts facts={facts} />;
}
