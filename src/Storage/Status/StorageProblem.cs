using Azure;
using Baton.Core.Monitoring.Status;
using Baton.Storage.Retries;

namespace Baton.Storage.Status;

/// <summary>Describes a failed storage call for operators. It quotes no exception text, which may hold a signed URL.</summary>
public static class StorageProblem
{
    /// <summary>The services of a storage account.</summary>
    public const string Blobs = "Blob", Tables = "Table";

    internal static ServiceProblem Of(string service, Exception failure) => failure switch
    {
        AggregateException { InnerExceptions: [.., var last] } => Of(service, last),
        _ when TokenFaults.Is(failure) =>
            Create(service, "cannot be called, because no access token was issued", "Check the managed identity, and Entra ID's health."),
        RequestFailedException { Status: > 0 } response => Of(service, response.Status, response.ErrorCode),
        _ => Create(service, "does not respond", "Check the account's Resource Health, its firewall, and DNS."),
    };

    internal static ServiceProblem Of(string service, int status, string? errorCode)
    {
        var response = $"{status} {errorCode}".TrimEnd();
        return status switch
        {
            429 or 503 => Create(
                service,
                $"is throttling requests ({response})",
                "Check the account's Transactions metric by response type. Lower its load, or ask Azure to raise its limits."),
            401 or 403 => Create(service, $"denies access ({response})", "Check the account's key or role assignments, and its firewall."),
            404 => Create(service, $"lacks the cluster's data ({response})", "Check the Storage settings, and the account's activity log."),
            _ => Create(service, $"fails requests ({response})", "Check the account's Resource Health."),
        };
    }

    private static ServiceProblem Create(string service, string what, string fix) =>
        new(ServiceProblem.Storage, service, $"The storage account's {service} service {what}.", fix);
}
