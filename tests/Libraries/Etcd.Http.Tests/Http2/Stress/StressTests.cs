using System.Diagnostics;
using System.Globalization;
using Etcd.Http.Tests.Http2.Support;

namespace Etcd.Http.Tests.Http2.Stress;

/// <summary>Random clients on shared connections: each answer must be whole, come once, and be the right one.</summary>
/// <remarks><c>HTTP_STRESS_MINUTES</c> makes it run longer, <c>HTTP_STRESS_SEED</c> repeats the choices of a run (not its timing).</remarks>
public sealed class StressTests(ITestOutputHelper output)
{
    private const int Connections = 4, RequestsPerConnection = 1500;

    private static readonly TimeSpan s_duration = double.TryParse(Environment.GetEnvironmentVariable("HTTP_STRESS_MINUTES"), CultureInfo.InvariantCulture, out double minutes)
        ? TimeSpan.FromMinutes(minutes)
        : TimeSpan.FromSeconds(5);

    [Fact]
    public async Task Answers_ToRandomClients_AreWholeAndTheirOwn()
    {
        int seed = int.TryParse(Environment.GetEnvironmentVariable("HTTP_STRESS_SEED"), out int given) ? given : Random.Shared.Next();
        output.WriteLine($"HTTP_STRESS_SEED={seed}");
        long started = Stopwatch.GetTimestamp(), connections = 0;
        do
        {
            string?[] problems = await Task.WhenAll(Enumerable.Range(seed, Connections).Select(static seed => Task.Run(() => RunAsync(seed))));
            Assert.All(problems, problem => Assert.True(problem is null, $"HTTP_STRESS_SEED={seed}: {problem}"));
            seed += Connections;
            connections += Connections;
        }
        while (Stopwatch.GetElapsedTime(started) < s_duration);
        output.WriteLine($"{connections * RequestsPerConnection} requests on {connections} connections");
    }

    private static async Task<string?> RunAsync(int seed)
    {
        var answers = new PlannedAnswers();
        await using TestConnection connection = await TestConnection.OpenAsync(answers.AnswerAsync);
        string? problem = await new RandomClient(connection, new Random(seed)).RunAsync(seed * RequestsPerConnection, RequestsPerConnection);
        return answers.Problems.TryDequeue(out string? atServer) ? atServer : problem;
    }
}
