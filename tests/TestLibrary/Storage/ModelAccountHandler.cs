namespace Baton.TestLibrary;

/// <summary>Hands a client's requests to a <see cref="ModelAccount"/>, without a socket.</summary>
internal sealed class ModelAccountHandler(ModelAccount account) : HttpMessageHandler
{
    protected override HttpResponseMessage Send(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        using var body = new MemoryStream();
        request.Content?.CopyTo(body, null, cancellationToken);
        return account.Serve(request, body.GetBuffer().AsMemory(0, (int)body.Length));
    }

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        // As over a network, the caller goes on before the call is served: otherwise concurrent calls would never race.
        // Task.Yield queues it behind all other work. A thread's own queue would let one caller starve the others.
        await Task.Yield();
        cancellationToken.ThrowIfCancellationRequested();
        return account.Serve(request, request.Content is null ? [] : await request.Content.ReadAsByteArrayAsync(cancellationToken));
    }
}
