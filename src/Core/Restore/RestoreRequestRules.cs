using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;

namespace Baton.Core.Restore;

/// <summary>What a <see cref="RestoreRequest"/> must look like. The control plane and the metadata leader both check it.</summary>
public static class RestoreRequestRules
{
    /// <summary>Topics of one request. They are swapped in one write of the metadata.</summary>
    public const int MaxTopics = 50;

    /// <summary>Returns if the request is well-formed, whether or not its topics exist.</summary>
    /// <exception cref="ApiException">InvalidArgument: it is not.</exception>
    public static void ThrowIfInvalid(RestoreRequest request)
    {
        if (request.Undoes is null)
        {
            CheckLists(request);
            CheckNames(request);
        }
        else if (request != RestoreRequest.UndoOf(request.Undoes))
        {
            throw Invalid("An undo has only undoes, replaces set to true, and an empty list of topics.");
        }
    }

    /// <summary>The canonical form of a list of names. A null becomes the empty name, which is invalid.</summary>
    internal static List<string> InOrder(IEnumerable<string?> names) =>
        [.. names.Select(name => name ?? "").Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)];

    private static bool IsInOrder(IReadOnlyList<string> names) => names.SequenceEqual(InOrder(names), StringComparer.Ordinal);

    private static void CheckLists(RestoreRequest request)
    {
        if (request.At is null || request.Topics.Count == 0)
        {
            throw Invalid("A restore needs a time (at) and at least one topic (topics).");
        }

        if (!IsInOrder(request.Topics) || !IsInOrder(request.Groups))
        {
            throw Invalid("topics and groups must list distinct names in ordinal order, without nulls.");
        }

        if (request.Topics.Count > MaxTopics)
        {
            throw Invalid($"One restore takes up to {MaxTopics} topics, not {request.Topics.Count}. Run several with the same time.");
        }

        if (request.Groups.Count > 0 && (request.NewName is not null || request.Groups.Contains("", StringComparer.Ordinal)))
        {
            throw Invalid("--group takes a group's name, and returns it together with topics that keep their names. Leave --as out.");
        }
    }

    private static void CheckNames(RestoreRequest request)
    {
        foreach (var topic in request.Topics)
        {
            var target = request.TargetOf(topic);
            if (Array.Find([topic, target], name => !KafkaNames.IsValid(name)) is { } invalid)
            {
                throw Invalid(KafkaNames.InvalidTopic(invalid));
            }

            if (RestoreRun.IsStagingName(target))
            {
                throw Invalid($"The name {target} is reserved for unfinished restores. Give --as OTHER.");
            }
        }

        if (request.Topics.DistinctBy(request.TargetOf, StringComparer.Ordinal).Count() < request.Topics.Count)
        {
            throw Invalid($"Several topics cannot all be called {request.NewName}. Use * for each name, as in --as 'before-*'.");
        }

        var renamed = request.Topics.Where(topic => request.TargetOf(topic) != topic);
        if (renamed.FirstOrDefault(topic => request.Topics.Contains(request.TargetOf(topic), StringComparer.Ordinal)) is { } clash)
        {
            throw Invalid($"Topic {request.TargetOf(clash)} cannot be both restored and the new name of {clash}. Give another --as.");
        }
    }

    private static ApiException Invalid(string detail) => ApiError.InvalidArgument(detail).ToException();
}
