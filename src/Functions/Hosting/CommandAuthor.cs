using Baton.Core.Api;
using Baton.Core.Operations;
using Baton.Edge.Hosting;

namespace Baton.Functions.Hosting;

/// <summary>
/// Who gave the order that is being carried out, and why. Any request that changes something may say so in two headers; whatever keeps a
/// record of the order takes it from here, however far behind the request.
/// </summary>
internal static class CommandAuthor
{
    private static readonly AsyncLocal<OrderNote?> Current = new();

    /// <summary>What was said; null where nothing was, and where nobody has ordered anything.</summary>
    public static OrderNote? Present => Current.Value;

    /// <summary>Takes it from a request, before its function does anything.</summary>
    /// <exception cref="ApiException"><see cref="ApiErrorCode.InvalidArgument"/>: it is too long.</exception>
    public static void Take(HttpRequest request)
    {
        var changes = !HttpMethods.IsGet(request.Method) && !HttpMethods.IsHead(request.Method);
        var by = changes ? TextOf(request, BatonHeaders.By, OrderNote.MaxBy) : null;
        var reason = changes ? TextOf(request, BatonHeaders.Reason, OrderNote.MaxReason) : null;
        Current.Value = by is null && reason is null ? null : new OrderNote(by, reason);
    }

    /// <summary>Goes on with an order that came by a queue.</summary>
    public static void Continue(OrderNote? order) => Current.Value = order;

    private static string? TextOf(HttpRequest request, string header, int most)
    {
        var text = OneLine.Of(HeaderText.Read(request.Headers[header].ToString())).Trim();
        return text.Length <= most
            ? text.Length == 0 ? null : text
            : throw new ApiException(
                ApiErrorCode.InvalidArgument, $"The header {header} may have at most {most} characters; this one has {text.Length}.");
    }
}
