// search DIMENSION VECTORS QUESTIONS K: reads so many vectors of floats, then the questions, and builds a graph with Quorate's settings.
// Prints a line for each number of candidates: that number, microseconds of processor time a search, and the K hits of each question.
#include <hnswlib/hnswlib.h>

#include <cstdio>
#include <ctime>
#include <string>
#include <vector>

int main(int, char **arguments) {
  size_t dimension = std::stoul(arguments[1]), vectors = std::stoul(arguments[2]);
  size_t questions = std::stoul(arguments[3]), k = std::stoul(arguments[4]);
  std::vector<float> all((vectors + questions) * dimension);
  if (fread(all.data(), sizeof(float), all.size(), stdin) != all.size()) return 1;

  hnswlib::InnerProductSpace space(dimension);
  hnswlib::HierarchicalNSW<float> graph(&space, vectors, 16, 100);
  for (size_t i = 0; i < vectors; i++) graph.addPoint(&all[i * dimension], i);

  for (int candidates : {40, 80, 160, 320}) {
    graph.setEf(candidates);
    std::vector<size_t> hits;
    clock_t began = clock();
    for (size_t i = 0; i < questions; i++) {
      for (auto found = graph.searchKnn(&all[(vectors + i) * dimension], k); !found.empty(); found.pop()) {
        hits.push_back(found.top().second);
      }
    }
    printf("%d %.0f", candidates, 1e6 * (clock() - began) / CLOCKS_PER_SEC / questions);
    for (size_t hit : hits) printf(" %zu", hit);
    puts("");
  }
}
