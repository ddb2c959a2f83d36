using System.Text.Json.Serialization;
using Baton.Core.Cluster.Operations;
using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion;

namespace Baton.Functions.Promotion;

/// <summary>
/// A promotion's options: the input of its operation, its orchestration and both activities. Other releases read this JSON. The
/// configuration is stored apart, as a <see cref="Pairs.WantedConfiguration"/>. <c>Order</c> says who requested it, and why.
/// </summary>
internal sealed record PromotionInput(string OperationId, DateTimeOffset RequestedAt, OrderNote? Order = null)
{
    /// <summary>The attempt that an activity belongs to. The orchestrator sets it; its own input has none.</summary>
    public string? InstanceId { get; init; }

    /// <summary>The operator's choice of mode. The converter reads it as text or number, whichever serializer wrote it.</summary>
    [JsonConverter(typeof(JsonStringEnumConverter<PromotionMode>))]
    public PromotionMode? PromoteAs { get; init; }

    /// <summary>The operator's override of the witness.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool IgnoreWitness { get; init; }

    /// <summary>The operator lets a primary be promoted.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool TakeBack { get; init; }

    /// <summary>See <see cref="PairEvent.Forced.AboveEpoch"/>.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long AboveEpoch { get; init; }

    /// <summary>From a valid force update. Equal requests at the same configuration version get the same operation id.</summary>
    public static PromotionInput Of(
        UpdateReplicateConfigurationRequest update, ReplicateConfigurationMeta meta, DateTimeOffset now, OrderNote? author)
    {
        var id = PromotionOperationId.For(update.Configuration!, meta, update.PromoteAs)
            + (update.IgnoreWitness ? "-override" : "")
            + (update.AboveEpoch is { } epoch ? $"-above-{epoch}" : update.TakeBack ? "-back" : "");
        return new PromotionInput(id, now, author)
        {
            PromoteAs = update.PromoteAs,
            IgnoreWitness = update.IgnoreWitness,
            TakeBack = update.TakeBack,
            AboveEpoch = update.AboveEpoch ?? 0,
        };
    }
}
