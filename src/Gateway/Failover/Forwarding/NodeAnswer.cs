using System.Buffers;
using System.Collections.Frozen;
using System.Net;
using System.Text.Json;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Time;
using Baton.Edge.Answers;
using Baton.Edge.Connections;

namespace Baton.Gateway.Failover.Forwarding;

/// <summary>
/// What a node answered. It is read to its end before any of it is passed on, so that one that breaks off is asked for again and no client sees half of it; but what is larger than <see cref="MaxBuffered"/>, such as a large
/// transaction, or finds no room, is passed on while it comes. If such a stream breaks, the client's connection breaks too.
/// </summary>
internal sealed class NodeAnswer : IDisposable
{
    /// <summary>Bytes that are read before anything is passed on. An answer has 4 MiB of payload at most, but for a whole transaction, and base64 makes a third more of it.</summary>
    private const int MaxBuffered = 8 * 1024 * 1024;

    private const int FirstBuffer = 4 * 1024;

    private const int PieceBytes = 64 * 1024;

    /// <summary>Of one connection, or given anew by this server.</summary>
    private static readonly FrozenSet<string> NotPassed = FrozenSet.ToFrozenSet(
        ["Connection", "Keep-Alive", "Proxy-Authenticate", "Proxy-Authorization", "Proxy-Connection", "TE", "Trailer", "Transfer-Encoding",
            "Upgrade", "Date", "Server", "Content-Length", BatonHeaders.Node], StringComparer.OrdinalIgnoreCase);

    private readonly HttpResponseMessage _response;
    private readonly AnswerMemory _memory;
    private readonly Deadline _attempt;
    private readonly TimeProvider _time;
    private readonly TimeSpan _timeout;
    private byte[] _buffer = ArrayPool<byte>.Shared.Rent(FirstBuffer);
    private int _length;
    private int _takenBytes;
    private Stream? _rest;

    private NodeAnswer(HttpResponseMessage response, AnswerMemory memory, Deadline attempt, TimeSpan timeout, TimeProvider time) =>
        (_response, _memory, _attempt, _timeout, _time) = (response, memory, attempt, timeout, time);

    public HttpStatusCode Status => _response.StatusCode;

    /// <summary>Reads an answer as far as it is kept. From then on it owns the response and the attempt; before, when this throws, the caller does.</summary>
    public static async Task<NodeAnswer> ReadAsync(
        HttpResponseMessage response, AnswerMemory memory, Deadline attempt, TimeSpan timeout, TimeProvider time)
    {
        var answer = new NodeAnswer(response, memory, attempt, timeout, time);
        try
        {
            await answer.FillAsync(await response.Content.ReadAsStreamAsync(attempt.Token), isWhole: false, attempt.Token);
            return answer;
        }
        catch
        {
            answer.Release();
            throw;
        }
    }

    /// <summary>The body as an error's; null where it is none.</summary>
    public Problem? Problem()
    {
        try
        {
            return JsonSerializer.Deserialize<Problem>(_buffer.AsSpan(0, _length), BatonJson.Options);
        }
        catch (JsonException)
        {
            return null;
        }
    }

    /// <summary>Ends with the node's own refusal where it is one.</summary>
    /// <exception cref="ApiException">The refusal.</exception>
    public void ThrowIfRefused()
    {
        if ((int)Status >= 400)
        {
            throw Problems.ErrorOf((int)Status, Problem()).ToException();
        }
    }

    /// <summary>All of the body, until this is disposed of. It is counted, but does not wait for room.</summary>
    /// <exception cref="ApiException">The rest broke off, or did not come within <c>Gateway:AttemptTimeoutMs</c>.</exception>
    public async ValueTask<ReadOnlyMemory<byte>> BodyAsync(CancellationToken ct)
    {
        if (_rest is not null)
        {
            using var end = new Deadline(_timeout, _time, ct);
            try
            {
                await FillAsync(_rest, isWhole: true, end.Token);
                _rest = null;
            }
            catch (Exception e) when (e is OperationCanceledException or IOException or HttpRequestException)
            {
                ct.ThrowIfCancellationRequested();
                throw new ApiException(ApiErrorCode.Unavailable, $"the node's response ended after {_length} bytes: {e.Message}");
            }
        }

        return _buffer.AsMemory(0, _length);
    }

    /// <summary>Passes it on to the client.</summary>
    public async Task PassOnAsync(HttpResponse response, CancellationToken ct)
    {
        response.StatusCode = (int)_response.StatusCode;
        CopyHeaders(_response.Headers.NonValidated, response);
        CopyHeaders(_response.Content.Headers.NonValidated, response);
        response.ContentLength = _rest is null ? _length : _response.Content.Headers.ContentLength;

        // The server copies what it is given, and gives a client time by the length of it: piece by piece it notices sooner who takes
        // nothing.
        for (var sent = 0; sent < _length; sent += PieceBytes)
        {
            if (response.HttpContext.IsAbandoned())
            {
                // Kestrel would discard the rest, and take the response for complete at its last write.
                response.HttpContext.Abort();
                return;
            }

            await response.Body.WriteAsync(_buffer.AsMemory(sent, Math.Min(PieceBytes, _length - sent)), ct);
        }

        if (_rest is null)
        {
            return;
        }

        try
        {
            await _rest.CopyToAsync(response.Body, ct);
        }
        catch (Exception e) when (e is IOException or HttpRequestException)
        {
            // The client must not take half of it for all of it.
            response.HttpContext.Abort();
        }
    }

    public void Dispose()
    {
        Release();

        // A body that is still being sent, though the answer is here, is of no use any more.
        _attempt.Cancel();
        _response.Dispose();
        _attempt.Dispose();
    }

    private static void CopyHeaders(System.Net.Http.Headers.HttpHeadersNonValidated headers, HttpResponse response)
    {
        foreach (var (name, values) in headers)
        {
            if (!NotPassed.Contains(name))
            {
                response.Headers[name] = values.ToString();
            }
        }
    }

    private async Task FillAsync(Stream stream, bool isWhole, CancellationToken ct)
    {
        while (_length < (_response.Content.Headers.ContentLength ?? long.MaxValue))
        {
            if (_length == _buffer.Length && !TryGrow(isWhole))
            {
                // It takes what its client takes to take it.
                _rest = stream;
                return;
            }

            var read = await stream.ReadAsync(_buffer.AsMemory(_length), ct);
            if (read == 0)
            {
                return;
            }

            _length += read;
        }
    }

    private bool TryGrow(bool isWhole)
    {
        var announced = (int)Math.Min(_response.Content.Headers.ContentLength ?? 0, isWhole ? Array.MaxLength : MaxBuffered);
        var size = announced > _buffer.Length ? announced : checked(2 * _buffer.Length);
        var more = Math.Max(0, size - FirstBuffer - _takenBytes);
        if (isWhole)
        {
            _memory.Take(more);
        }
        else if (size > MaxBuffered || !_memory.TryTake(more))
        {
            return false;
        }

        _takenBytes += more;
        var larger = ArrayPool<byte>.Shared.Rent(size);
        _buffer.AsSpan(0, _length).CopyTo(larger);
        ArrayPool<byte>.Shared.Return(_buffer);
        _buffer = larger;
        return true;
    }

    private void Release()
    {
        ArrayPool<byte>.Shared.Return(_buffer);
        _buffer = [];
        _memory.GiveBack(_takenBytes);
        _takenBytes = 0;
    }
}
