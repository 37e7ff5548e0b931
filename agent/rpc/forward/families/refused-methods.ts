import { DiscoError } from "../../../../lib/errors.ts";
import { ignoredArgument, type ServedMethod } from "../../wire/rpc.ts";

const acl = "ACL support disabled";
const connect = "Connect must be enabled in order to use this endpoint";
export const autoEncryptOff = "AutoEncrypt.AllowTLS must be enabled in order to use this endpoint";
const absent = "disco has no service mesh, config entries or peering";

/**
 * The methods that Consul's clients may call but disco does not implement, with the error text for each. If the feature
 * can be disabled in Consul, the text is the one that Consul sends in that case.
 */
const refused: readonly (readonly [service: string, methods: string, text: string])[] = [
	[
		"ACL",
		"BootstrapTokens TokenRead TokenClone TokenSet TokenDelete TokenList TokenBatchRead PolicyRead PolicyBatchRead PolicySet " +
			"PolicyDelete PolicyList PolicyResolve RoleRead RoleBatchRead RoleSet RoleDelete RoleList RoleResolve BindingRuleRead " +
			"BindingRuleSet BindingRuleDelete BindingRuleList AuthMethodRead AuthMethodSet AuthMethodDelete AuthMethodList Login " +
			"Logout Authorize ReplicationStatus",
		acl,
	],
	["AutoConfig", "InitialConfiguration", "Auto Config is disabled"],
	["AutoEncrypt", "Sign", autoEncryptOff],
	["ConnectCA", "ConfigurationGet ConfigurationSet SignIntermediate", connect],
	["Intention", "Apply Get List Match Check", connect],
	["DiscoveryChain", "Get", connect],
	["ConfigEntry", "Apply Get List ListAll Delete ResolveServiceConfig", absent],
	["FederationState", "Apply Get List ListMeshGateways", absent],
	[
		"Internal",
		"ServiceTopology IntentionUpstreams IntentionUpstreamsDestination GatewayServiceDump GatewayIntentions MatchGateway " +
			"ExportedPeeredServices ExportedServicesForPeer PeeredUpstreams ServiceGateways",
		absent,
	],
];

export const refusedMethods: readonly ServedMethod[] = refused.flatMap(([service, methods, text]) =>
	methods.split(" ").map((method) => ({
		name: `${service}.${method}`,
		argument: ignoredArgument,
		answer: () => Promise.reject(new DiscoError("NOT_SUPPORTED", text)),
	})),
);
