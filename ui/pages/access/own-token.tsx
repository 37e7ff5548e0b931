import { readOwnToken } from "../../api/access.ts";
import { useLive } from "../../api/live.ts";
import { openLogin } from "../../api/login.ts";
import { token } from "../../api/token.ts";
import { Loaded } from "../../components/page.tsx";
import { TokenFacts } from "./token-facts.tsx";

/** Shows the token that the user is logged in with. */
export function OwnToken() {
	return (
		<section class="card" aria-labelledby="own-token">
			<h2 id="own-token">Your token</h2>
			{token.value !== "" ? (
				<LoggedIn />
			) : (
				<p class="actions">
					You are not logged in, so you have the permissions of the anonymous token.{" "}
					<button type="button" onClick={openLogin}>
						Log in
					</button>
				</p>
			)}
		</section>
	);
}

function LoggedIn() {
	const live = useLive(readOwnToken).value;
	return <Loaded live={live}>{(currentToken) => <TokenFacts token={currentToken} />}</Loaded>;
}
