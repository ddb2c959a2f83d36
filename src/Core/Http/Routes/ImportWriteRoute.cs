using Baton.Core.Log.Import;

namespace Baton.Core.Http.Routes;

/// <summary>An <see cref="ImportWrite"/> travels in the query, since the body has the batches.</summary>
public static class ImportWriteRoute
{
    public static HttpRoute<RawBody, ImportPosition> RouteTo(this ImportWrite write, string channel) => MessageRoutes.ImportBatches
        .At(channel)
        .With(InQuery.TopicId, write.TopicId)
        .With(InQuery.From, write.From)
        .With(InQuery.ToNumber, write.To)
        .With(InQuery.Start, write.Start)
        .With(InQuery.End, write.End > write.To ? write.End : null);
}
