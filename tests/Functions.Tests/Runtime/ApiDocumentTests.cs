using System.Reflection;
using Baton.Functions.Runtime;
using Microsoft.Azure.Functions.Worker;

namespace Baton.Functions.Tests.Runtime;

/// <summary><c>docs/openapi.yaml</c> says what the control plane answers.</summary>
public sealed class ApiDocumentTests
{
    [Fact]
    public async Task It_has_every_path_of_the_function_app_with_its_key_and_its_query_and_no_other() =>
        (await ApiDocument.ReadAsync()).AssertHasRoutesOf(ApiDocument.ControlPlane, [.. WorkerSetup.Functions.SelectMany(RoutesOf)]);

    private static IEnumerable<ApiRoute> RoutesOf(MethodInfo function)
    {
        var trigger = function.GetParameters()
            .Select(p => p.GetCustomAttribute<HttpTriggerAttribute>())
            .SingleOrDefault(t => t is not null);
        if (trigger is null || function.DeclaringType == typeof(BearerAccess))
        {
            return [];
        }

        var query = RoutedFunction.Named(function.GetCustomAttribute<FunctionAttribute>()!.Name).Route.QueryNames;
        return trigger.Methods!.Select(
            method => new ApiRoute(method.ToUpperInvariant(), $"/api/{trigger.Route}", SecretsOf(trigger.AuthLevel), query));
    }

    // Without a key of the host, a function may ask for a secret of its own.
    private static string[] SecretsOf(AuthorizationLevel level) => level switch
    {
        AuthorizationLevel.Function => ["functionKey"],
        AuthorizationLevel.Admin => ["adminKey"],
        _ => [ApiDocument.Nothing, "replicationSecret", "gatewaySecret"],
    };
}
