import type { AclObject } from "../../api/access.ts";
import { Facts } from "../../components/facts.tsx";
import { clock } from "../../components/time.tsx";
import { grantsText } from "./grants.ts";

export function TokenFacts({ token }: { readonly token: AclObject }) {
	const { AccessorID: id = "", Description: about = "", CreateTime: created, ExpirationTime: end } = token;
	const facts = {
		Description: about,
		"Accessor ID": <code>{id}</code>,
		Permissions: grantsText(token) || "only what the default policy allows",
		Created: created === undefined ? "" : clock(created),
		Expires: end === undefined ? "" : clock(end),
		"Created by": token.AuthMethod === undefined ? "" : `a login with ${token.AuthMethod}`,
		"Valid in": token.Local === true ? "this datacenter only" : "",
	};

	return <Facts facts={facts} />;
}
