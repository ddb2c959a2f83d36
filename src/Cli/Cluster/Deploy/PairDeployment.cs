using Baton.Cli.Cluster.Operations;
using Baton.Cli.Runtime.Connections;
using Baton.Deployment;

namespace Baton.Cli.Cluster.Deploy;

/// <summary>
/// One run of <c>baton deploy</c>. It reads the facts and plans anew after each step, so a step never acts on the roles of an hour ago.
/// It runs only steps that the operator has seen, and each of them once.
/// </summary>
internal sealed class PairDeployment
{
    /// <summary>After a rollout, the former servers and links are still listed for a while.</summary>
    private static readonly TimeSpan SettleTime = TimeSpan.FromMinutes(2), PollInterval = TimeSpan.FromSeconds(10);

    private readonly PairFile _file;
    private readonly Checkout _checkout;
    private readonly Action<string> _say;
    private readonly Preflight _preflight;
    private readonly FactsReader _reader;
    private readonly StepRunner _runner;

    public PairDeployment(PairFile file, Checkout checkout, DeploymentDependencies dependencies, Action<string> say)
    {
        var subscription = new Subscription(dependencies, file.Subscription);
        var environments = new Environments(dependencies.Tools, checkout, file.Subscription);
        _file = file;
        _checkout = checkout;
        _say = say;
        _preflight = new(dependencies.Tools, subscription);
        _reader = new(file, environments, subscription, dependencies);
        _runner = new(environments, _reader, say);
    }

    public async Task<int> RunAsync(bool isDryRun, bool isConfirmed, CancellationToken ct)
    {
        await _preflight.CheckAzdAsync(ct);
        var facts = await _reader.ReadAsync(ct);
        var plan = isDryRun ? PairPlanner.Plan(_file, facts, _checkout) : await PlanOrConnectAsync(facts, ct);
        Say(PlanText.Describe(plan, _file));
        if (await _preflight.FindProblemsAsync(plan, _file, facts, ct) is [_, ..] problems)
        {
            Say(problems.Select(problem => $"! {problem}"));
            throw new RefusedException("Nothing was changed. Fix the problems marked !, and run the command again.");
        }

        if (isDryRun)
        {
            _say("Dry run: nothing was changed.");
            return ExitCode.Clean;
        }

        if (plan.Steps.Count > 0 && !isConfirmed && !await Confirmation.AskAsync("deploy", "These steps will run.", ct))
        {
            return ExitCode.Wrong;
        }

        return await ApplyAsync(plan, facts, ct);
    }

    private async Task<int> ApplyAsync(DeployPlan shown, PairFacts facts, CancellationToken ct)
    {
        var ids = shown.Steps.Select(step => step.Id).ToList();
        var pending = ids.ToHashSet(StringComparer.Ordinal);
        var plan = shown;
        var isConnected = false;
        while (plan.Steps is [var step, ..])
        {
            _say("");
            _say($"Step {ids.IndexOf(step.Id) + 1} of {ids.Count}: {step.Text}");
            if (step is CommandStep && !isConnected)
            {
                await StepRunner.ConnectAsync([plan.Roles.Secondary, plan.Roles.Primary], ct);
                isConnected = true;
            }

            await _runner.RunAsync(step, plan.Roles, facts, ct);
            pending.Remove(step.Id);
            (plan, facts) = await PlanNextAsync(pending, shown.Roles.Primary.Environment, ct);
        }

        _say("");
        if (!isConnected)
        {
            await StepRunner.ConnectAsync([plan.Roles.Secondary, plan.Roles.Primary], ct);
        }

        return await FinishAsync(plan, facts, plan.Notes.Except(shown.Notes, StringComparer.Ordinal), ct);
    }

    private async Task<(DeployPlan Plan, PairFacts Facts)> PlanNextAsync(
        HashSet<string> pending, AzdEnvironment primary, CancellationToken ct)
    {
        var began = Machine.Time.GetTimestamp();
        while (true)
        {
            var facts = await _reader.ReadAsync(ct);
            var plan = await PlanOrConnectAsync(facts, ct);
            if (plan.Roles.Primary.Environment != primary)
            {
                throw new RefusedException($"{plan.Roles.Primary.Environment} has become the primary. Run the command again.");
            }

            if (plan.Steps is not [var next, ..] || pending.Contains(next.Id))
            {
                return (plan, facts);
            }

            if (Machine.Time.GetElapsedTime(began) >= SettleTime)
            {
                throw new RefusedException($"The pair needs a step that has run, or was not planned: {next.Text}. Run the command again.");
            }

            await Task.Delay(PollInterval, Machine.Time, ct);
        }
    }

    // The commands that a refusal names need the clusters' profiles.
    private async Task<DeployPlan> PlanOrConnectAsync(PairFacts facts, CancellationToken ct)
    {
        try
        {
            return PairPlanner.Plan(_file, facts, _checkout);
        }
        catch (RefusedException refusal)
        {
            await StepRunner.ConnectAsync(facts.Clusters, ct);
            throw new RefusedException($"{refusal.Message} Then run this command again.");
        }
    }

    private async Task<int> FinishAsync(DeployPlan plan, PairFacts facts, IEnumerable<string> newNotes, CancellationToken ct)
    {
        var secondary = plan.Roles.Secondary;
        var hasTls = new Uri(secondary.Settings["BATON_GATEWAY_URL"]).Scheme == Uri.UriSchemeHttps;
        var drill = await StepRunner.RunCommandAsync(["drill", "--region", "--cluster", secondary.Name, "--kafka-tls", $"{hasTls}"], ct);
        _say("");
        Say(newNotes.Select(note => $"Note: {note}"));
        Say(PlanText.Clients(plan, facts));
        return drill;
    }

    private void Say(IEnumerable<string> lines)
    {
        foreach (var line in lines)
        {
            _say(line);
        }
    }
}
