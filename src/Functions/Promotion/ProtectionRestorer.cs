using Baton.Core.Pairs.Protection;
using Baton.Core.Promotion.Witness;
using Baton.Core.Runtime.Errors;
using Baton.Functions.Cluster;
using Baton.Functions.Pairs;

namespace Baton.Functions.Promotion;

/// <summary>
/// Restores a <see cref="SuspendedProtection"/> by the updates of <c>baton rpo</c> and <c>baton witness set</c>, with their checks. It has
/// no state: the write that stores a part in the configuration also ends that part's suspension.
/// <para>
/// An attach marks the protection as being restored, and sets no limit, so that the copy stops no writes. The metadata leader then wakes
/// the control plane until nothing is left. An update applies only to the version that it has read, so it never undoes an operator's. A
/// configuration without the mark stays as it was sent, and <c>baton status</c> asks for a decision. A detach drops both parts, and
/// anything but RPO 0 drops the witness.
/// </para>
/// </summary>
internal sealed class ProtectionRestorer(MirrorNodes nodes, WitnessGuard guard, AutomaticOperations automatic)
{
    /// <summary>The operation that may have started under <paramref name="stored"/>; null if nothing is being restored.</summary>
    public static string? OperationUnder(StoredConfiguration stored) =>
        stored.Role?.Restoring is { } due ? AlterOperationId.For(due.NextAfter(stored.Meta.Configuration!), stored.Meta) : null;

    /// <summary>Starts the next update, if one is due.</summary>
    /// <exception cref="ApiException">The witness cannot be set now.</exception>
    public async Task StepAsync(DurableTaskClient client, StoredConfiguration stored, CancellationToken ct)
    {
        if (stored is not { Role.Restoring: { } due, Meta.Configuration: { } current }
            || !due.IsDue(await nodes.StatusAsync(withPartitions: false, ct)))
        {
            return;
        }

        var wanted = due.NextAfter(current);
        if ((WitnessConfiguration.Check(wanted, current) ?? await guard.CheckAsync(new(wanted), ct)) is { } refusal)
        {
            throw refusal.ToException();
        }

        await automatic.RestoreProtectionAsync(client, stored, wanted, ct);
    }
}
