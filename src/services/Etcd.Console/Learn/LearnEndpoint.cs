using Etcd.Foundation;
using Microsoft.AspNetCore.Http;

namespace Etcd.Console.Learn;

/// <summary>Answers the Learn page. A request brings all moves of its run and is played from the beginning, so nothing is kept for a visitor.</summary>
internal static class LearnEndpoint
{
    // One run at a time: however many visitors there are, they use one thread.
    private static readonly TaskScheduler s_oneAtATime = new ConcurrentExclusiveSchedulerPair(TaskScheduler.Default, maxConcurrencyLevel: 1, maxItemsPerTask: 1).ExclusiveScheduler;
    private static readonly Lazy<Scene[]> s_scenes = new(Scenes.Play);

    /// <summary>The guided scenes, and the bounds of a run.</summary>
    public static Task ScenesAsync(HttpContext context) => JsonAnswer.SendAsync(context, static json =>
    {
        json.WriteNumber("lastTick", Playground.LastTick);
        json.WriteNumber("mostMoves", Move.MostMoves);
        json.WriteNumber("longestValue", Move.LongestValue);
        json.WriteObjects("scenes", s_scenes.Value, scene =>
        {
            json.WriteString("name", scene.Name);
            json.WriteString("title", scene.Title);
            json.WriteString("moves", Move.Join(scene.Moves));
            json.WriteObjects("stops", scene.Stops, stop =>
            {
                json.WriteNumber("tick", stop.Tick);
                json.WriteString("text", stop.Text);
            });
        });
    });

    /// <summary><c>?moves=…&amp;from=TICK</c>: some frames of that run.</summary>
    public static Task FramesAsync(HttpContext context)
    {
        try
        {
            Move[] moves = Move.ParseAll(context.Request.Query["moves"].ToString());
            int from = Move.ParseTick(context.Request.Query["from"].ToString());
            return Task.Factory.StartNew(() => PlayAsync(context, moves, from), context.RequestAborted, TaskCreationOptions.HideScheduler, s_oneAtATime).Unwrap();
        }
        catch (FormatException problem)
        {
            context.Response.StatusCode = StatusCodes.Status400BadRequest;
            return JsonAnswer.SendAsync(context, json => json.WriteString("message", problem.Message));
        }
    }

    private static Task PlayAsync(HttpContext context, Move[] moves, int from) => JsonAnswer.SendAsync(context, json =>
    {
        json.WritePropertyName("frames");
        Frames.Write(json, moves, from);
    });
}
