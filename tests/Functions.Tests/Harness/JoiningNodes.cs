using System.Net;
using Baton.Core.Cluster;
using Baton.Core.Runtime.Json;

namespace Baton.Functions.Tests.Harness;

/// <summary>
/// Answers calls to processes that join in the stead of what is at their addresses: most tests are about nodes that have joined, and what
/// has become of them.
/// </summary>
internal sealed class JoiningNodes(HttpMessageHandler connections) : DelegatingHandler(connections)
{
    private static readonly AsyncLocal<(Uri Health, ProcessIdentity Who)?> Joining = new();

    /// <summary>
    /// Until it is disposed of, and to who calls from here, <paramref name="who"/> answers at <paramref name="endpoint"/>.
    /// </summary>
    public static IDisposable Answer(Uri endpoint, ProcessIdentity who)
    {
        Joining.Value = (new Uri(endpoint, "health"), who);
        return new Answering();
    }

    protected override Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken) =>
        Joining.Value is { } joining && request.RequestUri == joining.Health
            ? Task.FromResult(Answer(joining.Who))
            : base.SendAsync(request, cancellationToken);

    private static HttpResponseMessage Answer(ProcessIdentity who) =>
        new(HttpStatusCode.OK) { Content = JsonContent.Create(who, options: BatonJson.Options) };

    private sealed class Answering : IDisposable
    {
        public void Dispose() => Joining.Value = null;
    }
}
