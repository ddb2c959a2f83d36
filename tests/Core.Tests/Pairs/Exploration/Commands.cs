using System.Collections.Concurrent;
using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion;
using Baton.Core.Promotion.Witness;

namespace Baton.Core.Tests.Pairs.Exploration;

/// <summary>An update that a command sends to one control plane, and the requests that follow when it has succeeded.</summary>
internal sealed record Request(string To, Setup Wanted, bool IgnoresWitness = false, bool Discards = false, Request? Next = null);

/// <summary>
/// The operator's commands, each with every flag that bears on a role. A promotion does not wait for the primary to be gone, as with
/// <c>--force</c>, and an attach sends the present secrets, as with <c>--rotate-tokens</c>. The product's <see cref="CommandRules"/> and
/// <see cref="UpdateAdmission"/> decide which are admitted.
/// </summary>
internal sealed class Commands(Rules rules)
{
    private const string Override = " --ignore-witness";

    private static readonly ConcurrentDictionary<(Setup, Setup, string), bool> IsValid = new();

    public static Operation Promotion(Side side, bool ignoresWitness) => new(Alone(side), IsForced: true, ignoresWitness)
    {
        PairNote = side.Setup.HasWitness && !ignoresWitness ? side.Setup with { Owner = side.Id } : null,
    };

    /// <summary>The commands that cluster <paramref name="id"/> accepts.</summary>
    public IEnumerable<Step> At(World world, string id)
    {
        var side = world[id];
        var commands = side.Running is not null ? [] : Promotions(world, side).Concat(Updates(world with { Pending = null }, side));
        return from command in commands
               where command.Next is not null
               select new Step($"baton {command.Name} --cluster {id}", command.Next, IsCommand: true);
    }

    /// <summary>The next request of the last command, once the one before has ended.</summary>
    public IEnumerable<Step> Continuations(World world)
    {
        if (world is { Pending: { } request, A.Running: null, B.Running: null })
        {
            yield return new($"the command goes on at {request.To}", Send(world, request) ?? world with { Pending = null });
        }
    }

    /// <summary>The world in which <c>baton promote</c> has started; null if it is refused, or changes nothing.</summary>
    public World? Promote(World world, Side side, bool ignoresWitness, bool takesBack, long? aboveEpoch = null)
    {
        var admission = side.Admission;
        var sent = new UpdateReplicateConfigurationRequest(Alone(side).Configuration, ForceUpdate: true)
        {
            IgnoreWitness = ignoresWitness,
            TakeBack = takesBack,
            AboveEpoch = aboveEpoch,
        };
        var update = rules.Completed(admission, sent);

        // The check of a primary that may be replaced reads the witness, or fails to.
        WitnessReading[] readings = [new(world.Witness), new(null)];
        if (CommandRules.ClusterToReplace(admission.View()) is null || admission.CheckFlags(sent) is not null
            || !readings.Any(reading => admission.Promotion(
                update.Configuration, update.TakeBack, update.IgnoreWitness, isEnabled: true, reading) is ForceUpdateDecision.Proceed))
        {
            return null;
        }

        var next = world.With(side with { Running = Promotion(side, update.IgnoreWitness) with { AboveEpoch = update.AboveEpoch ?? 0 } });
        return next with { IsOverridden = world.IsOverridden || update.IgnoreWitness, Pending = null };
    }

    private static Setup Alone(Side side) => side.Id == "a"
        ? new Setup("a", IsPair: false) { TokenA = side.Setup.TokenA }
        : new Setup("b", IsPair: false) { TokenB = side.Setup.TokenB };

    private IEnumerable<(string Name, World? Next)> Promotions(World world, Side side) =>
        from ignores in Flags(side)
        let name = ignores ? $"promote{Override}" : "promote"
        let plain = Promote(world, side, ignores, takesBack: false)
        select (plain is null ? $"{name} --take-back" : name, plain ?? Promote(world, side, ignores, takesBack: true));

    private static bool[] Flags(Side side) => side.Role.Witness is null ? [false] : [false, true];

    private IEnumerable<(string Name, World? Next)> Updates(World world, Side side)
    {
        var (id, other, setup) = (side.Id, World.Other(side.Id), side.Setup);
        if (side.Role is PairRole.Secondary)
        {
            yield break;
        }

        yield return ($"attach {other}", Attach(world, side, discards: false));
        yield return ($"attach {other} --discard", Attach(world, side, discards: true));
        foreach (var ignores in Flags(side))
        {
            var flag = ignores ? Override : "";
            yield return ($"detach{flag}", Send(world, new(id, Alone(side), ignores)));
            if (!setup.Feeds(id))
            {
                continue;
            }

            if (side.Row.Superseded is null)
            {
                var turned = setup with { Owner = other, HasWitness = setup.HasWitness && !ignores };
                yield return ($"switchover {other}{flag}", Send(world, new(id, turned, ignores)));
            }

            var (rpo, witness) = (setup with { HasRpoZero = !setup.HasRpoZero }, setup with { HasWitness = !setup.HasWitness });
            yield return ($"rpo {(setup.HasRpoZero ? "off" : "0")}{flag}", Send(world, new(id, rpo, ignores)));
            yield return ($"witness {(setup.HasWitness ? "remove" : "set")}{flag}", Send(world, new(id, witness, ignores)));
        }
    }

    /// <summary>The requests of <c>baton attach</c>: to the future secondary, and then to its source.</summary>
    private World? Attach(World world, Side source, bool discards)
    {
        var target = world[World.Other(source.Id)];
        var isSuperseded = source.Row.Superseded is not null;
        if (CommandRules.CheckAttach(source.Admission.View(), target.Admission.View(), discards) is not null)
        {
            return null;
        }

        var wanted = new Setup(source.Id, IsPair: true)
        {
            HasRpoZero = source.Setup.Feeds(source.Id) && source.Setup.HasRpoZero,
            HasWitness = source.Setup.Feeds(source.Id) && source.Setup.HasWitness && !isSuperseded,
            TokenA = world.A.Secret,
            TokenB = world.B.Secret,
        };
        var request = new Request(source.Id, wanted);

        // An attach in the middle of an automatic failback ends the witness.
        world = world with { IsOverridden = world.IsOverridden || (source.Role.Witness is not null && !wanted.HasWitness) };
        if (discards || target.Role is not PairRole.Secondary)
        {
            request = new Request(target.Id, wanted, Discards: discards, Next: request);
        }

        if (discards && isSuperseded)
        {
            return Send(world, new Request(source.Id, Alone(source), IgnoresWitness: true, Next: request));
        }

        // The command first tries its last request as a dry run.
        return target.Running is null && (discards || Admits(world, new Request(source.Id, wanted))) ? Send(world, request) : null;
    }

    /// <summary>As <c>PUT /api/replicate-configuration</c>. Null if it is rejected, or changes nothing.</summary>
    private World? Send(World world, Request request)
    {
        if (!Admits(world, request))
        {
            return null;
        }

        var side = world[request.To];
        var ignores = request.IgnoresWitness && side.Role.Witness is not null;
        if (request.Discards && side.Role is PairRole.Secondary or { Basis.DiscardVersion: 0 })
        {
            side = rules.Apply(side, new PairEvent.DiscardAllowed());
        }

        // A secondary only waits for its primary's configuration.
        var starts = side.Role is not PairRole.Secondary && !IsInForce(side, request.Wanted);
        var next = world.With(starts ? side with { Running = new Operation(request.Wanted, IsForced: false, ignores) } : side) with
        {
            Pending = request.Next,
            IsOverridden = world.IsOverridden || ignores || request.Discards || !request.Wanted.IsPair,
        };
        return starts || request.Next is not null ? next : null;
    }

    private static bool IsInForce(Side side, Setup wanted) => wanted == side.Setup;

    private static bool Admits(World world, Request request)
    {
        var (side, other, wanted) = (world[request.To], world[World.Other(request.To)], request.Wanted);
        if (side.Role is PairRole.Secondary || IsInForce(side, wanted))
        {
            return side.Admission.CheckUnchanged() is null;
        }

        var change = new WitnessChange(side.Id, wanted.Configuration, request.IgnoresWitness, OperationId: null);
        var setsWitness = wanted is { HasWitness: true } && wanted.Feeds(side.Id) && side.Role.Witness is null;
        return IsValid.GetOrAdd((side.Setup, wanted, side.Id), Validate)
            && ReplicateAdmission.CheckConfiguration(wanted.Configuration, side.Id, side.Row.Superseded) is null
            && (!setsWitness || (Links.Mirrors(other, side) && other.IsLossless))
            && (change.UnlistedSecondary(side.Role) is null || side.State?.Sync?.Phase != SyncPhase.Unlisted)
            && PassesAttachRules(side, other, new(wanted.Configuration) { Discard = request.Discards });
    }

    private static bool Validate((Setup Current, Setup Wanted, string Id) update)
    {
        var (wanted, meta) = (update.Wanted.Configuration, new ReplicateConfigurationMeta(update.Current.Configuration, 1, false, null));
        var current = ReplicateTokens.Rotated(meta, wanted).Configuration;
        return ReplicateConfigurationValidator.Validate(wanted, current, update.Id, [$"{update.Id}-ch0"]) is null;
    }

    private static bool PassesAttachRules(Side side, Side other, UpdateReplicateConfigurationRequest update)
    {
        var refusal = side.Admission.ToCompare(update) switch
        {
            (not null, _) => AttachRules.Check(Links.HistoryOf(side), Links.HistoryOf(other), TopicFilter.All),
            (_, [_]) => AttachRules.Check(Links.HistoryOf(other), Links.HistoryOf(side) with { SupersededBy = null }, TopicFilter.All),
            _ => null,
        };
        return refusal is null;
    }
}
