using Baton.Core.Cluster.Operations;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Broadcasts;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Audit;
using Baton.Edge.Hosting;

namespace Baton.Functions.Runtime;

/// <summary>
/// Who sent the current command, and why. The verified principal comes first, and what the caller's headers say of it follows. The value
/// flows with the async call to the code that records the command.
/// </summary>
internal static class CommandAuthor
{
    /// <summary>Room for a token's id, its sign-in name and the client.</summary>
    private const int MaxReportedBy = 640;

    private static readonly AsyncLocal<OrderNote?> Ambient = new();

    /// <summary>Null outside a command.</summary>
    public static OrderNote? Current => Ambient.Value;

    /// <summary>Reads the headers, before the function runs.</summary>
    /// <exception cref="ApiException">A header is too long.</exception>
    public static void Take(HttpRequest request, string principal)
    {
        if (HttpMethods.IsGet(request.Method) || HttpMethods.IsHead(request.Method))
        {
            Ambient.Value = null;
            return;
        }

        var by = TextOf(request, BatonHeaders.By, OrderNote.MaxBy);
        var reason = TextOf(request, BatonHeaders.Reason, OrderNote.MaxReason);
        var author = new AuthorHeaders(Principal: null, by, reason).ToAuthor(principal);
        Ambient.Value = new OrderNote(author.Principal, author.Reason);
    }

    /// <summary>Restores the author of a command that came through a queue.</summary>
    public static void Continue(OrderNote? author) => Ambient.Value = author;

    /// <summary>Who requested the configuration that a broadcast carries, if it says so.</summary>
    public static OrderNote? Of(BroadcastTask task) =>
        task.Message.AlterReplicateConfig is { By: not null } change ? new OrderNote(change.By, change.Reason) : null;

    /// <summary>The author of a command at another cluster. Only that cluster is verified here, so it comes first.</summary>
    public static OrderNote ReportedBy(string? clusterId, OrderNote? author) => new(
        author?.By is { } by ? $"cluster {clusterId}, for {AuthorHeaders.Clean(by, MaxReportedBy)}" : $"cluster {clusterId}",
        author?.Reason is { } reason ? AuthorHeaders.Clean(reason, OrderNote.MaxReason) : null);

    private static string? TextOf(HttpRequest request, string header, int max)
    {
        var text = OneLine.Of(HeaderText.Read(request.Headers[header].ToString())).Trim();
        return text.Length <= max
            ? text.Length == 0 ? null : text
            : throw new ApiException(
                ApiErrorCode.InvalidArgument, $"The header {header} may have at most {max} characters; this one has {text.Length}.");
    }
}
