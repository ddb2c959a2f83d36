namespace Baton.Node.Runtime;

/// <summary>Hears the date in the control plane's answers.</summary>
/// <param name="time">Is told.</param>
/// <param name="inner">What sends; disposed of with this.</param>
internal sealed class ControlPlaneDates(AgreedTime time, HttpMessageHandler inner) : DelegatingHandler(inner)
{
    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var sentAt = time.Uptime;
        var answer = await base.SendAsync(request, cancellationToken);
        if (answer.Headers.Date is { } date)
        {
            time.ControlPlane.Hear(date, sentAt, time.Uptime);
        }

        return answer;
    }
}
